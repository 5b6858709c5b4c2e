using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Auth;
using Tenet.Server.Messages;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Requests;

/// <summary>
/// The request path as the services use it: replicating a request, waiting until a read is linearizable, identifying the caller. Below this class, a
/// refusal is an <see cref="EtcdError"/> in a result; here it becomes the <see cref="RefusalException"/> that ends the call.
/// </summary>
internal sealed class MemberRequests
{
    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly MvccStore _store;
    private readonly SpaceAdmission _space;
    private readonly FeatureHooks _hooks;

    public MemberRequests(
        LocalMember member,
        MemberEnvironment environment,
        EngineState state,
        Action<string> reportDamage,
        EtcdError shedReason,
        MemberData data,
        SpaceMeter space,
        TokenIssuer tokens,
        Inboxes inboxes,
        FeatureHooks hooks)
    {
        _member = member;
        _state = state;
        _store = data.Store;
        _hooks = hooks;
        Completions = environment.Completions;
        Ids = new RequestIdGenerator(member.MemberId, member.Clock.GetUtcNow());
        Pending = new PendingRequests();
        Applied = new AppliedIndexWaits(member.Clock, state, environment.Completions);
        Proposals = new Proposals(member, state, shedReason, environment.Completions, Ids, data.Auth, Pending, inboxes.Consensus);
        Admission = new Admission(member, data.Quota, Proposals);
        Commits = new BackendCommits(environment.Completions, inboxes.Apply);
        _space = new SpaceAdmission(member, data, space, Admission, Proposals, Commits);
        Reads = new LinearizableReads(member, state, environment.Completions, Ids, inboxes.Consensus);
        int threads = environment.CompleteOnPool ? LongReads.DefaultThreads : 0;
        Scheduler scheduler = environment.Scheduler;
        LongReads = new LongReads("tenet long reads", scheduler.HasThreads ? threads : 1, scheduler);
        WholeReads = new LongReads("tenet hashes", (threads + 1) / 2, scheduler);
        Stepped = new SteppedReads(member, state, reportDamage, data.Members, data.Memory, LongReads, data.Store.Limits, scheduler);
        Access = new Authorization(member, state, data.Auth, data.Lessor, tokens, Reads, Applied);
        Leadership = new Leadership(member, state, environment.Peers, environment.Completions, data.Members, inboxes.Consensus);
        Headers = new ResponseHeaders(member, state, data.Store);
    }

    public Completions Completions { get; }

    public RequestIdGenerator Ids { get; }

    /// <summary>The callers that wait for the entry with their request.</summary>
    public PendingRequests Pending { get; }

    /// <summary>The callers that wait for an applied index.</summary>
    public AppliedIndexWaits Applied { get; }

    public Proposals Proposals { get; }

    public Admission Admission { get; }

    public LinearizableReads Reads { get; }

    /// <summary>The threads for the steps of clients' reads.</summary>
    public LongReads LongReads { get; }

    /// <summary>The threads for reads of the whole database, which do not pause. They are apart, so that no step waits for one.</summary>
    public LongReads WholeReads { get; }

    public SteppedReads Stepped { get; }

    public Authorization Access { get; }

    public BackendCommits Commits { get; }

    public Leadership Leadership { get; }

    public ResponseHeaders Headers { get; }

    /// <summary>Waits for work of the member's loops, which never ends if the member stops before.</summary>
    /// <exception cref="RefusalException">The member stops.</exception>
    public Task WaitAsync(Task work, CallContext context) => WaitAsync(work, context.Cancellation);

    /// <inheritdoc cref="WaitAsync(Task, CallContext)"/>
    public async Task WaitAsync(Task work, CancellationToken cancellation)
    {
        using Deadline deadline = new(_member.Clock, Timeout.InfiniteTimeSpan, cancellation, _member.StoppingToken);
        try
        {
            await work.WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw deadline.Refusal.ToException();
        }
    }

    /// <summary>Proposes a request, with its caller's identity if authentication is on.</summary>
    /// <exception cref="RefusalException">It is refused before it is proposed.</exception>
    public ValueTask<PendingRequest> SubmitAsync(InternalRaftRequest request, CallContext? context) =>
        context is not null ? SubmitAdmittedAsync(request, context) : new(Submit(request, context, default));

    /// <summary>Replicates a request and gives its response.</summary>
    /// <exception cref="RefusalException">It is refused.</exception>
    public async ValueTask<IMessage> ReplicateAsync(string kind, InternalRaftRequest request, CallContext? context) =>
        await ResultAsync(kind, await SubmitAsync(request, context));

    /// <summary>Replicates a request that any caller may make, without checking its token.</summary>
    /// <exception cref="RefusalException">It is refused.</exception>
    public ValueTask<IMessage> ReplicateUncheckedAsync(string kind, InternalRaftRequest request, CallContext context) =>
        ResultAsync(kind, Submit(request, context, default));

    private async ValueTask<PendingRequest> SubmitAdmittedAsync(InternalRaftRequest request, CallContext context)
    {
        Admission.CheckLoad(_member.Options, _state, request).ThrowIfRefused();
        AuthIdentity who = Access.IsOn ? await Access.AdmitAsync(request, context) : default;

        // After the permissions, because a refusal tells something about keys that the caller may not know.
        if (request.Txn is { } txn && !TxnWork.IsSmall(txn))
            await RequireBoundedWorkAsync(txn, context);
        IDisposable? reservation = _member.Options.ReadOnly ? null : await _space.AdmitAsync(request, context, who);
        try
        {
            if (_hooks.Writes is { } guard && guard.MayExceed(request))
                await guard.RequireSpaceAsync(request, context);
            PendingRequest pending = Submit(request, context, who);
            pending.Reservation = reservation;
            return pending;
        }
        catch
        {
            reservation?.Dispose();
            throw;
        }
    }

    private async ValueTask RequireBoundedWorkAsync(TxnRequest request, CallContext context)
    {
        TxnWork work = new(_store, request);
        await Stepped.RunAsync(work.Measure(), context);
        if (work.IsTooMuch)
            throw ArgumentErrors.TooMuchWork.ToException();
    }

    private PendingRequest Submit(InternalRaftRequest request, CallContext? context, AuthIdentity who)
    {
        Admission.CheckReadOnly(_member.Options, request).ThrowIfRefused();
        return Proposals.Submit(request, context, who).OrThrow();
    }

    private async ValueTask<IMessage> ResultAsync(string kind, PendingRequest pending)
    {
        ApplyOutcome result = await pending.Task;
        _member.Metrics.ObserveRequest(kind, result.Error is null, _member.Clock.GetElapsedTime(pending.StartedAt));
        return result.Error is { } refusal ? throw refusal.ToException() : result.Response!;
    }
}
