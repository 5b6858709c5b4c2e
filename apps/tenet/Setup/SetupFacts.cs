namespace Tenet.App.Setup;

/// <summary>All that <see cref="SetupDecision"/> knows. The paths are only for messages.</summary>
internal sealed record SetupFacts(SetupOrder Order, string Directory, string MemberDirectory)
{
    public bool IsConfigured { get; init; }

    public StoredData Data { get; init; }

    /// <summary>True from a founding or a restore until its first client could be served. Such data may be made again.</summary>
    public bool IsFounding { get; init; }

    /// <summary>The cluster that the machine is marked with; null if there is none, or if it is an empty one that has never served.</summary>
    public string? FormerCluster { get; init; }

    /// <summary>True if a member runs on these files, and the command cannot stop it.</summary>
    public bool Runs { get; init; }

    /// <summary>True if an update would write anything.</summary>
    public bool Changes { get; init; }

    public AddressChange Address { get; init; }

    public NameChange Name { get; init; }

    /// <summary>A directory that the flags move, although its data has not moved.</summary>
    public (string From, string To)? LeftBehind { get; init; }

    /// <summary>True if one renaming cannot put data in place: the log has its own directory or disk, or <c>member</c> is a mount point.</summary>
    public bool IsSplit { get; init; }

    public GivenKeys Keys { get; init; }

    public bool AssumesStopped { get; init; }

    public bool HasArchive { get; init; }

    /// <summary>Null until the archive was read. An update does not read it, so a member starts while its archive is away.</summary>
    public ArchiveFacts? Archive { get; init; }

    /// <summary>Whether the token's cluster knows this machine; null until it was asked.</summary>
    public bool? IsConfirmed { get; init; }
}

/// <param name="Cluster">The newest cluster in the archive; null if it is empty.</param>
/// <param name="AllowsDeletions">False for a bucket that forbids them.</param>
/// <param name="WriteFailure">Why the archive cannot be written; null if nothing has failed.</param>
internal sealed record ArchiveFacts(string? Cluster, bool AllowsDeletions, string? WriteFailure);

/// <summary>What the command line asks for. <c>Restore</c> continues the archive that it reads, and <c>RestoreFrom</c> only reads it.</summary>
internal enum SetupOrder { Init, Snapshot, Restore, RestoreFrom, Copy, Join }

internal enum StoredData { None, DatabaseOnly, Log }

/// <summary><c>OfAnother</c> is a typing error: the record has the address for another machine, and this one does not have it.</summary>
internal enum AddressChange { None, New, OfAnother }

internal enum NameChange { None, New, Taken }

/// <summary><c>Conflicting</c> keys differ from those that the machine uses.</summary>
internal enum GivenKeys { None, Usable, Conflicting }
