using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Requests;

/// <summary>
/// Passes requests to the consensus loop for replication (docs/spec/consensus.md, 5.4). Each gets an identifier and a waiter, which the apply loop
/// completes. The waiter is unregistered on every path, also on failure.
/// </summary>
internal sealed class Proposals(
    LocalMember member,
    EngineState state,
    EtcdError shedReason,
    Completions completions,
    RequestIdGenerator ids,
    AuthStore auth,
    PendingRequests pending,
    ConsensusInbox consensus)
{
    /// <summary>Replicates what the member itself asks for and waits until it has been applied here.</summary>
    /// <param name="request">What to replicate.</param>
    /// <param name="leaderTerm">Propose it only while this member leads in this term.</param>
    /// <returns>The result; refusals are results too. The response belongs to the caller.</returns>
    public ValueTask<ApplyOutcome> SubmitAsync(InternalRaftRequest request, ulong? leaderTerm = null) => ResultOf(Submit(request, null, leaderTerm: leaderTerm));

    /// <summary>Proposes a configuration change and waits until it is in force on this member; its identifier is given here.</summary>
    public ValueTask<ApplyOutcome> SubmitChangeAsync(ConfChange change, CallContext? context)
    {
        ulong id = ids.Next();
        return ResultOf(Post(new PendingRequest(id, null, default, context, member.Clock.GetTimestamp(), completions.OnPool) { Change = change with { Id = id } }));
    }

    /// <summary>Proposes a request.</summary>
    /// <returns>The request that waits, or why it was refused.</returns>
    /// <param name="request">What to replicate; its header is set here.</param>
    /// <param name="context">The call that it belongs to, if any.</param>
    /// <param name="who">The caller. The member's own requests, which have no call, run as root.</param>
    /// <param name="leaderTerm">Propose it only while this member leads in this term.</param>
    public Outcome<PendingRequest> Submit(InternalRaftRequest request, CallContext? context, AuthIdentity who = default, ulong? leaderTerm = null)
    {
        long startedAt = member.Clock.GetTimestamp();
        if (Admission.CheckLoad(member.Options, state, request) is { } refusal)
            return refusal;

        ulong id = ids.Next();
        if (context is null && auth.Current is { Enabled: true } view)
            who = new AuthIdentity(AuthView.Root, view.Revision);
        request.Header = HeaderOf(id, who);

        // The member's own alarms carry the cluster's record, which has limits of its own.
        int bytesMax = context is null && request.Alarm is not null ? int.MaxValue : member.Options.MaxRequestBytes;
        PendingRequest waiter;
        try
        {
            if (Admission.Encode(request, bytesMax, NoteFor(request, context, who), (context as IdentifiedCall)?.Note) is not { IsEmpty: false } data)
                return EtcdErrors.RequestTooLarge;
            waiter = new(id, request, data, context, startedAt, completions.OnPool) { LeaderTerm = leaderTerm, Span = RequestSpans.Parent };
        }
        catch (OutOfMemoryException) when (context is not null)
        {
            // A small heap may refuse a large array for a moment. Nothing was proposed, so the caller can try again.
            return shedReason;
        }

        return Post(waiter);
    }

    /// <summary>True if <see cref="Submit"/> would refuse a client's request for its size, in which the header counts.</summary>
    public bool IsTooLarge(InternalRaftRequest request, AuthIdentity who)
    {
        request.Header = HeaderOf(ids.Next(), who);
        return request.CalculateSize() > member.Options.MaxRequestBytes;
    }

    private static RequestHeader HeaderOf(ulong id, AuthIdentity who) => who.IsNobody ? new() { ID = id } : new() { ID = id, Username = who.User ?? "", AuthRevision = who.Revision };

    private static ValueTask<ApplyOutcome> ResultOf(Outcome<PendingRequest> submitted) =>
        submitted.IsRefused ? new(new ApplyOutcome(Error: submitted.Error)) : submitted.Response.Task;

    /// <summary>The author of a write of keys, where the header does not tell it. The member itself revokes only leases that have expired.</summary>
    private EntryAuthor NoteFor(InternalRaftRequest request, CallContext? context, AuthIdentity who)
    {
        bool revokes = request.LeaseRevoke is not null;
        if (context is null)
            return revokes ? EntryAuthor.LeaseExpiry : default;
        if (!who.IsNobody || !member.Options.ClientCertAuth)
            return revokes ? EntryAuthor.Client(who.User) : default;
        bool writes = revokes || request is { Put: not null } or { Txn: not null } or { DeleteRange: not null };
        return writes ? EntryAuthor.Client(context.Account.Connection.CertificateName ?? context.CommonName) : default;
    }

    private Outcome<PendingRequest> Post(PendingRequest waiter)
    {
        pending.Add(waiter);

        // Stopping is set before the stop sweeps the waiters, so a request that is registered and does not see the flag is swept.
        if (state.Stopping)
            return Withdraw(waiter, EtcdErrors.Stopped);
        if (consensus.Proposals.TryPost(waiter))
            return waiter;
        member.Metrics.ProposalsFailed.Increment();
        return Withdraw(waiter, EtcdErrors.TooManyRequests);
    }

    /// <summary>If somebody has completed the waiter meanwhile, its own result is the answer.</summary>
    private Outcome<PendingRequest> Withdraw(PendingRequest waiter, EtcdError refusal) => pending.Remove(waiter.Id) is null ? waiter : refusal;
}
