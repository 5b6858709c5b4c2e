using Tenet.Protocol.Errors;

namespace Tenet.Server.Features.Archive;

/// <summary>The refusals of calls about the archive.</summary>
internal static class ArchiveErrors
{
    /// <summary>Compacted states are read from the continuous backup, and this member has none. Ask one that has, or restore a snapshot file.</summary>
    public static EtcdError NoArchive { get; } = new(StatusCode.FailedPrecondition, "this member has no archive (--backup-url)");

    /// <summary>A <c>History/ArchivedRange</c> request names no state. Set its revision or its moment.</summary>
    public static EtcdError NoArchiveTarget { get; } = new(StatusCode.InvalidArgument, "the request needs a revision above 0 or a moment");

    /// <summary>The archive has no future states. Check the time zone, and the clocks of client and member.</summary>
    public static EtcdError ArchiveTimeToCome(string now) => new(StatusCode.OutOfRange, $"that time is in the future: this member's clock shows {now}");

    /// <summary>
    /// The state is before the archive, after it, in a gap, or in the history of another cluster. <c>tenetctl backup status</c> shows what can be
    /// restored.
    /// </summary>
    public static EtcdError NotInArchive(string whatTheArchiveLacks) => new(StatusCode.OutOfRange, whatTheArchiveLacks);

    /// <summary>A compaction ends the access of all users but root to old values. Choose a later revision, or ask root.</summary>
    public static EtcdError CompactedIsForRoot { get; } = new(StatusCode.OutOfRange, "only root may read what has been compacted, and other users can undo only within the history");

    /// <summary>A past state is restored beside the member's own. Free disk space or memory, ask another member, or restore on another machine with <c>tenetutl</c>.</summary>
    public static EtcdError NoRoomToRestore(string cause) =>
        new(StatusCode.ResourceExhausted, $"this member lacks the disk space or the memory to restore from the archive: {cause}");

    /// <summary>The archive could not be read, or it is damaged. See the member's log and <c>tenetctl backup status</c>.</summary>
    public static EtcdError RestoreFailed(string cause) => new(StatusCode.Aborted, $"failed to restore from the archive: {cause}");

    /// <summary>The member has no <c>--backup-url</c>, or another member writes the archive. <c>tenetctl backup status</c> names the writer.</summary>
    public static EtcdError NotArchiveWriter { get; } = new(StatusCode.FailedPrecondition, "this member does not write an archive");

    /// <summary>The copy did not reach the archive. Check the space, credentials and network of its store, and try again.</summary>
    public static EtcdError CopyFailed(string cause) => new(StatusCode.Aborted, $"failed to archive the database: {cause}");

    /// <summary>The member stopped being the archive's writer during the copy. Ask the new writer.</summary>
    public static EtcdError WriterChanged(string cause) => new(StatusCode.FailedPrecondition, $"failed to archive the database: {cause}");
}
