namespace Tenet.State.Watch;

/// <summary>Options of a <see cref="WatchHub"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WatchHubOptions
{
    /// <summary>The cluster ID for response headers.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The member ID for response headers.</summary>
    public required ulong MemberId { get; init; }

    /// <summary>Gets the current Raft term for response headers. Called on the thread that takes responses from a stream.</summary>
    public required Func<ulong> RaftTerm { get; init; }

    /// <summary>
    /// Called when <see cref="WatchHub.RetryVictims"/> or <see cref="WatchHub.RunCatchUp"/> has work to do, on any thread. It must only
    /// wake the loop that calls them. Calling them periodically also works, but with more delay.
    /// </summary>
    public Action WorkArrived { get; init; } = static () => { };

    /// <summary>Called when <see cref="WatchHub.NextProgress"/> has become earlier.</summary>
    public Action ProgressIsNearer { get; init; } = static () => { };

    /// <summary>
    /// The size at which a response ends: the largest request plus 512 KiB. It ends within a revision only for a watcher that allows fragments.
    /// </summary>
    public long FragmentBytes { get; init; } = 1_572_864 + 524_288;

    /// <summary>The time between two progress notifications of a stream. Up to 10% is added, a fixed amount for each stream.</summary>
    public TimeSpan ProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The seed for that addition, so that streams are not notified at the same time.</summary>
    public ulong ProgressSeed { get; init; } = 1;

    /// <summary>
    /// The maximum number of queued event responses of a stream; the number of its watchers if that is larger. A short queue is best for
    /// slow clients: events that do not fit are sent later, combined with other revisions of the same watcher.
    /// </summary>
    public int QueuedMax { get; init; } = 128;

    /// <summary>
    /// The maximum size of queued events of a stream in bytes. A single larger response is queued only if the queue is empty.
    /// </summary>
    public long QueuedBytesMax { get; init; } = 16 << 20;

    /// <summary>The approximate number of bytes that one catch-up pass reads from the history.</summary>
    public long CatchUpBytes { get; init; } = 2 << 20;

    /// <summary>
    /// True to continue waiters on the thread pool. False for single-threaded members: waiters then continue on the thread that found a
    /// response for them, after it has released all locks.
    /// </summary>
    public bool CompleteOnPool { get; init; } = true;
}
