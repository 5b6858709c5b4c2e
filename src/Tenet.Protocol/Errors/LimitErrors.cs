namespace Tenet.Protocol.Errors;

/// <summary>Tenet's own refusals that keep a server within its memory and its disk space.</summary>
internal static class LimitErrors
{
    /// <summary>The member's audit log is full or stalled. Nothing was executed, so call another member, as Tenet's client does. The member's log names the cause.</summary>
    public static EtcdError NotAudited { get; } = new(StatusCode.Unavailable, "tenet: this member cannot write its audit log; use another member");

    /// <summary>The decoded request would take too much memory. Nothing was executed. Split it, or raise <c>--memory-limit</c>.</summary>
    public static EtcdError TooManyFields { get; } =
        new(StatusCode.ResourceExhausted, "etcdserver: the request has more operations or fields than fit into the memory of this member: send it in parts");

    /// <summary>One revision with so many changes would take too much memory or disk space. Nothing was written. Use smaller ranges.</summary>
    public static EtcdError TooLargeToApply { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: the request changes more keys at once than fit into the memory or the disk of this member: delete or write them in parts, as 'tenetctl del --in-parts' does");

    /// <summary>The deletion of a role rewrites all its users at once. Nothing was changed. Changes of single users go on.</summary>
    public static EtcdError RoleHasTooManyUsers { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: deleting the role changes more users at once than fit into the memory of this member: first delete some of them, or revoke the role from them");

    /// <summary>A deleted key takes more space than a live one until it is compacted. Nothing was deleted. Compact, and repeat the deletion.</summary>
    public static EtcdError CompactFirst { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: this member has no space to record the deletion: compact the history first, with 'tenetctl compaction --physical now'");

    /// <summary>No majority has space, and the rest of the disk is kept for deletions and compactions. Nothing was written. Writes go on as soon as there is space.</summary>
    public static EtcdError DiskIsFull { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: the disk of this member is full: enlarge it, or run 'tenetctl usage' for the commands that free space");

    /// <summary>Any order but that of the keys is sorted in memory. Set a limit, or sort in the client.</summary>
    public static EtcdError TooLargeToSort { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: sorting so many keys does not fit into the memory of this member: ask with a limit, or in key order");

    /// <summary>The key index, the leases and the users have used up their share of <c>--memory-limit</c>. Nothing was written.</summary>
    public static EtcdError StateIsFull { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: keys, revisions and leases fill the memory limit of this member: raise it, or run 'tenetctl usage' for the commands that free memory");

    /// <summary>A lease's keys are deleted in one revision, which must fit into memory. Attach further keys to another lease, or raise <c>--memory-limit</c>.</summary>
    public static EtcdError LeaseIsFull { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: the lease has as many keys as this member can delete at once within its memory limit: use more leases, or raise the limit");

    /// <summary>A compaction removed the revision while its answer was being sent, or its hash computed. Read again, faster or in pages.</summary>
    public static EtcdError RevisionLost { get; } = new(
        StatusCode.Unavailable,
        "etcdserver: the answer was cut off, because it was read too slowly and its revision has been compacted");

    /// <summary>
    /// The database cannot reuse free pages while a snapshot is read, so it grows. Save the snapshot over a faster connection, or raise
    /// <c>--quota-backend-bytes</c>.
    /// </summary>
    public static EtcdError SnapshotTooSlow { get; } = new(
        StatusCode.Unavailable,
        "etcdserver: the snapshot was cut off, because it was read so slowly that the database took half of the space that was left below its quota");

    /// <summary>
    /// The write was applied. Then its previous values or ranges could not be read or sent, for the reason at the end. Do not repeat the write; read the
    /// keys if you need them.
    /// </summary>
    public static EtcdError WriteAnswerLost(string cause) => new(StatusCode.Internal, $"etcdserver: the write was carried out, but its answer is lost: {cause}");

    /// <summary>
    /// A member has executed the request, with any writes that it chose. Then the answer could not be passed on, taken or rebuilt, for the reason at the end.
    /// Do not repeat the request; read the keys if you need them.
    /// </summary>
    public static EtcdError RequestAnswerLost(string cause) => new(StatusCode.Internal, $"the request was carried out, but its answer is lost: {cause}");

    /// <summary>
    /// A member or proxy has as many connections as fit, and this one is only for short calls. Nothing was executed. Use another member, or raise
    /// <c>--memory-limit</c>.
    /// </summary>
    public static EtcdError NoConnections(string server) => new(
        StatusCode.Unavailable,
        $"etcdserver: this {server} has no memory for more clients with leases or watches: use another, or raise its memory limit");

    /// <summary>
    /// A member or proxy is at its limit of open files, and this connection is only for short calls. Nothing was executed. Use another member, or
    /// raise the limit as <c>tenetctl status</c> says.
    /// </summary>
    public static EtcdError NoDescriptors(string server) => new(
        StatusCode.Unavailable,
        $"etcdserver: this {server} has no file descriptors for more clients with leases or watches: use another, or raise its limit of open files");

    /// <summary>
    /// Requests and unread answers filled the memory budget of a member or proxy. A write may still be applied. <c>tenetctl top</c> shows the callers of
    /// a member.
    /// </summary>
    public static EtcdError Shed(string server) => new(
        StatusCode.Unavailable,
        $"etcdserver: this {server} is short of memory and has ended the largest calls of the callers that hold the most; read answers promptly, or ask for less at once");
}
