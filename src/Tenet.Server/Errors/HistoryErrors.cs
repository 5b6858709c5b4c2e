using Tenet.Protocol.Errors;

namespace Tenet.Server.Errors;

/// <summary>The refusals of calls about the past: the times of revisions, and the archive.</summary>
internal static class HistoryErrors
{
    /// <summary>The program that hosts this member does not record when revisions were written. Name a revision, or ask another member.</summary>
    public static EtcdError NoTimes { get; } = new(StatusCode.Unimplemented, "this member keeps no times of revisions");

    /// <summary>The request asks for the times of too many revisions. Split it.</summary>
    public static EtcdError TooManyRevisions(int limit, int count) =>
        new(StatusCode.InvalidArgument, $"a request may have {limit} revisions, and this one has {count}");

    /// <summary>A <c>History/RevisionAt</c> request names no valid time. Set one of the two fields.</summary>
    public static EtcdError NoMoment { get; } = new(StatusCode.InvalidArgument, "the request needs a moment: unix_nanos, or ago_nanos that are not negative");

    /// <summary>A request about the past names a revision below 0. Leave the field at 0 for its default.</summary>
    public static EtcdError NegativeRevision { get; } = new(StatusCode.InvalidArgument, "a revision cannot be negative");

    /// <summary>No revision belongs to a future time. Check the time zone, and the clocks of client and member.</summary>
    public static EtcdError TimeToCome(string now) => new(StatusCode.OutOfRange, $"that time is still to come by this member's clock, which shows {now}");

    /// <summary>A duration that reaches across a step of the clock would choose the wrong state. Name a time or a revision instead.</summary>
    public static EtcdError ClockWasSet(long seconds) =>
        new(StatusCode.OutOfRange, $"this member's clock was set {seconds} seconds ago, so it cannot count further back. Type a time or a revision");

    /// <summary>The time is before this member's record of times. Ask a member that has run longer, or name a revision.</summary>
    public static EtcdError TimeTooOld(string time, string oldest) =>
        new(StatusCode.OutOfRange, $"this member does not know the revision at {time}. It knows the times from {oldest} on");

    /// <summary>The member got those revisions late, so it cannot tell when they were written. Ask another member, or choose a time outside the gap.</summary>
    public static EtcdError TimeInGap(string time, string oldest, string from, string to) => new(
        StatusCode.OutOfRange,
        $"this member does not know the revision at {time}. It knows the times from {oldest} on, "
        + $"but none after {from} and before {to}, when it was stopped or behind. Another member may know more");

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

    /// <summary>A past state is restored beside the member's own. Make room, ask another member, or restore on another machine with <c>tenetutl</c>.</summary>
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
