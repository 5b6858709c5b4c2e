using System.Threading.Tasks.Sources;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.State.Apply;

namespace Tenet.Server.Messages;

/// <summary>
/// A proposal whose caller waits. It is in <see cref="PendingRequests"/> from before it is proposed until it is removed, and whoever
/// removes it completes it.
/// </summary>
internal sealed class PendingRequest : IValueTaskSource<ApplyOutcome>, IThreadPoolWorkItem, IErrand
{
    private ManualResetValueTaskSourceCore<ApplyOutcome> _result;
    private PendingRequest? _next;

    public PendingRequest(ulong id, InternalRaftRequest? request, ReadOnlyMemory<byte> data, CallContext? context, long startedAt, bool completeOnPool)
    {
        Id = id;
        Request = request;
        Data = data;
        Context = context;
        Account = context?.Account;
        StartedAt = startedAt;
        _result.RunContinuationsAsynchronously = completeOnPool;
    }

    public ulong Id { get; }

    /// <summary>A configuration change to be proposed; null for everything else.</summary>
    public ConfChange? Change { get; init; }

    /// <summary>The request as the client sent it, so that applying it needs no second parse. Null for configuration changes.</summary>
    public InternalRaftRequest? Request { get; }

    /// <summary>The bytes that are replicated. <see cref="Request"/> is reused for an entry that holds this same buffer, not an equal copy.</summary>
    public ReadOnlyMemory<byte> Data { get; }

    /// <summary>
    /// The request is proposed only while this member leads in this term; null for any leader. A leader's own decision, such as revoking an expired
    /// lease, must not be proposed after it was deposed: its successor may have newer information.
    /// </summary>
    public ulong? LeaderTerm { get; init; }

    public CallContext? Context { get; }

    public CallAccount? Account { get; }

    /// <summary>The span that the request belongs to; null if it is not traced.</summary>
    public TraceSpan? Span { get; init; }

    /// <summary>Timestamps of the steps, for the line about a slow request.</summary>
    public long StartedAt { get; }

    public long ProposedAt { get; set; }

    /// <summary>The term in which Raft accepted the request; 0 until then. Belongs to the consensus loop.</summary>
    public ulong ProposedInTerm { get; set; }

    /// <summary>The number of the bound proposal that has the request; 0 if there is none. Belongs to the consensus loop.</summary>
    public ulong ProposalNumber { get; set; }

    /// <summary>True if the request may be in a snapshot that this member has installed. Belongs to the consensus loop.</summary>
    public bool MayBeInSnapshot { get; set; }

    public long ApplyStartedAt { get; set; }

    public long AppliedAt { get; set; }

    /// <summary>The space that is set aside for the request, until its caller has the result.</summary>
    public IDisposable? Reservation { get; set; }

    /// <summary>Awaited once, by the caller.</summary>
    public ValueTask<ApplyOutcome> Task => new(this, _result.Version);

    /// <summary>Called once, by the code that removed the request from <see cref="PendingRequests"/>.</summary>
    public void Complete(ApplyOutcome result) => _result.SetResult(result);

    /// <summary>True if the caller's continuation may run in sequence with others on one pool thread.</summary>
    public bool SharesThread => _result.RunContinuationsAsynchronously && Context is { OnlySendsAnswer: true };

    /// <summary>Appends a request that is to be completed after this one, in the same thread. Both must allow it (<see cref="SharesThread"/>).</summary>
    public void Chain(PendingRequest next) => _next = next;

    /// <summary>The result that <see cref="Run"/> completes the request with.</summary>
    public ApplyOutcome Outcome { get; set; }

    /// <summary>Has the thread pool call <see cref="Run"/>.</summary>
    public void HandOver() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute() => Run();

    /// <summary>Completes this request and those chained to it. Their continuations run inline.</summary>
    public void Run()
    {
        for (PendingRequest? request = this; request is not null;)
        {
            PendingRequest? next = request._next;
            request._result.RunContinuationsAsynchronously = false;
            request._result.SetResult(request.Outcome);
            request = next;
        }
    }

    ApplyOutcome IValueTaskSource<ApplyOutcome>.GetResult(short token)
    {
        Reservation?.Dispose();
        return _result.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<ApplyOutcome>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<ApplyOutcome>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);
}
