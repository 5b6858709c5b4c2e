namespace Tenet.Server.Features.Archive;

/// <summary>What can be wrong with an archive. Each is reported and cleared by itself, so one job's success never hides another's failure.</summary>
/// <param name="Begins">The log line when it begins.</param>
/// <param name="Ends">The log line when it has ended.</param>
/// <param name="IsFailure">True if acknowledged writes may not be restorable.</param>
internal sealed record ArchiveTrouble(string Begins, string Ends, bool IsFailure = true)
{
    public static ArchiveTrouble Write { get; } = new("failed to write to the archive; trying again", "writing to the archive again");

    public static ArchiveTrouble Observation { get; } = new("failed to read the archive; trying again", "reading the archive again", IsFailure: false);

    public static ArchiveTrouble Rival { get; } = new("another cluster writes to the archive", "the other cluster's objects are gone from the archive");

    public static ArchiveTrouble Fork { get; } = new("the archive cannot be restored past a fork", "the archive has one history again");

    public static ArchiveTrouble Copy { get; } = new("failed to archive the database; trying again", "archiving the database works again");

    public static ArchiveTrouble Damage { get; } = new("the archive needs a new copy of the database", "the archive has the new copy of the database that it needed");

    public static ArchiveTrouble Proof { get; } = new("failed to restore from the archive", "restoring from the archive works again");

    public static ArchiveTrouble NoProof { get; } = new("cannot try a restore from the archive", "a restore from the archive can be tried again", IsFailure: false);

    public static ArchiveTrouble ReadBack { get; } = new("failed to read the archive back; trying again", "reading the archive back works again", IsFailure: false);

    public static ArchiveTrouble Expiry { get; } = new("failed to delete old objects of the archive", "deleting old objects of the archive works again", IsFailure: false);

    public static ArchiveTrouble Merge { get; } = new("failed to merge small objects of the archive", "merging objects of the archive works again", IsFailure: false);

    /// <summary>
    /// The archive never changes the member's state, so the member goes on serving whatever fails in it. That includes a buffer for which clients have left no
    /// memory.
    /// </summary>
    public static bool IsSurvivable(Exception failure) => failure is not AccessViolationException;
}
