namespace Tenet.Server.Plans;

/// <summary>A request to make the cluster from a backup. It counts only while all members are empty.</summary>
/// <param name="Replaces">
/// The lost cluster; 0 if none is named. A request must name a cluster that is marked as founded, so one that stays in a configuration works only once.
/// </param>
internal abstract record RestoreRequest(ulong Replaces)
{
    /// <summary>False for a snapshot. That may be older than the archive, so it must also name a cluster that only the archive has.</summary>
    public abstract bool IsFromArchive { get; }

    /// <summary>Makes the data of a cluster of this member alone.</summary>
    /// <param name="options">Has the directory, which is missing, and the token from which the IDs are derived.</param>
    /// <param name="environment">Has the disk and the archive.</param>
    /// <exception cref="IOException">The backup cannot be read or does not have the state. The message is for a person.</exception>
    public abstract Task BuildAsync(MemberOptions options, MemberEnvironment environment);
}
