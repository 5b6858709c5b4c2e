using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Auth;

namespace Tenet.Server.Services;

/// <summary>tenetpb.Once (docs/spec/writes.md): etcd's writes with an ID. An attempt either is the one that is applied, or gets that one's result.</summary>
internal sealed class OnceService(
    LocalMember member, EngineState state, IPeerTransport peers, WriteOutcomes outcomes, MemberRequests requests, KvService kv, LeaseService leases)
{
    private const int IdDigits = 32;

    private delegate ValueTask<Answer<TResponse>> Execution<TRequest, TResponse>(OnceService service, TRequest request, CallContext context)
        where TResponse : class;

    private delegate ValueTask<Answer<TResponse>> Rebuilding<TRequest, TResponse>(OnceService service, TRequest request, WriteOutcome outcome, CallContext context)
        where TResponse : class;

    private KvService Kv => kv;

    private LeaseService Leases => leases;

    public ValueTask<TicketResponse> Ticket(TicketRequest request, CallContext context)
    {
        ulong applied = state.AppliedIndex;
        MemberId lead = state.Lead;
        bool takesIds = lead == 0 || state.IsLeader || peers.TakesBoundProposals(lead);
        return new(new TicketResponse { Ticket = takesIds && WriteTicket.At(applied, state.History) is { } ticket ? ticket.ToString() : "" });
    }

    public ValueTask<Answer<PutResponse>> Put(PutRequest request, CallContext context) => WriteAsync<PutRequest, PutResponse>(
        request,
        context,
        static (service, put, call) => service.Kv.AnswerAsync(put, call),
        static (service, put, outcome, call) => service.Kv.ReplayAsync<PutResponse>(new RequestOp { RequestPut = put }, outcome, call));

    public ValueTask<Answer<DeleteRangeResponse>> DeleteRange(DeleteRangeRequest request, CallContext context) => WriteAsync<DeleteRangeRequest, DeleteRangeResponse>(
        request,
        context,
        static (service, delete, call) => service.Kv.AnswerAsync(delete, call),
        static (service, delete, outcome, call) => service.Kv.ReplayAsync<DeleteRangeResponse>(new RequestOp { RequestDeleteRange = delete }, outcome, call));

    public ValueTask<Answer<TxnResponse>> Txn(TxnRequest request, CallContext context) => WriteAsync<TxnRequest, TxnResponse>(
        request,
        context,
        static (service, txn, call) => service.Kv.AnswerAsync(txn, call),
        static (service, txn, outcome, call) => service.Kv.ReplayAsync<TxnResponse>(new RequestOp { RequestTxn = txn }, outcome, call));

    public ValueTask<Answer<CompactionResponse>> Compact(CompactionRequest request, CallContext context) => WriteAsync<CompactionRequest, CompactionResponse>(
        request,
        context,
        static async (service, compaction, call) => new(await service.Kv.CompactAsync(compaction, call)),
        static async (service, compaction, outcome, call) =>
        {
            if (compaction.Physical)
                await service.Kv.WaitUntilCompactedAsync(compaction.Revision, call);
            return new(new CompactionResponse { Header = service.HeaderOf(outcome) });
        });

    public ValueTask<Answer<LeaseGrantResponse>> LeaseGrant(LeaseGrantRequest request, CallContext context) => WriteAsync<LeaseGrantRequest, LeaseGrantResponse>(
        request,
        context,
        static async (service, grant, call) => new(await service.Leases.LeaseGrant(grant, call)),
        static (service, _, outcome, _) => outcome.Detail is GrantedLease lease
            ? new(new Answer<LeaseGrantResponse>(new LeaseGrantResponse { Header = service.HeaderOf(outcome), ID = lease.Id, TTL = lease.Ttl }))
            : throw OnceErrors.IdInUse.ToException());

    public ValueTask<Answer<LeaseRevokeResponse>> LeaseRevoke(LeaseRevokeRequest request, CallContext context) => WriteAsync<LeaseRevokeRequest, LeaseRevokeResponse>(
        request,
        context,
        static async (service, revoke, call) => new(await service.Leases.LeaseRevoke(revoke, call)),
        static (service, _, outcome, _) => new(new Answer<LeaseRevokeResponse>(new LeaseRevokeResponse { Header = service.HeaderOf(outcome) })));

    private async ValueTask<Answer<TResponse>> WriteAsync<TRequest, TResponse>(
        TRequest request, CallContext context, Execution<TRequest, TResponse> execute, Rebuilding<TRequest, TResponse> rebuild)
        where TRequest : IMessage
        where TResponse : class
    {
        if (MetadataOf(context) is not var (id, ticket, isRepeat))
        {
            await requests.Access.RequireAsync(Right.User, context);
            throw OnceErrors.BadMetadata.ToException();
        }

        // A repeat finds an attempt that was committed before it, and so passes no admission that this attempt may have filled.
        if (isRepeat || ticket.Index > state.AppliedIndex)
            await CatchUpAsync(context);
        bool isOurs = ticket.Index <= state.AppliedIndex && ticket.BelongsTo(state.History);

        // After that check, so that any switch of authentication between two attempts lies after the ticket, where it raises the horizon.
        AuthIdentity who = await requests.Access.IdentifyAsync(context);
        WriteNote note = new(WriteKey.Of(id, who.User), RequestFingerprint.Of(request));
        if (isOurs && !(isRepeat && outcomes.Find(note.Key) is not null))
        {
            try
            {
                return await execute(this, request, new IdentifiedCall(context, note, ticket.Index));
            }
            catch (RefusalException refusal) when ((isRepeat || refusal.Error == OnceErrors.CannotTell) && outcomes.Find(note.Key) is not null)
            {
                // This attempt or another has been applied, and its result is the answer.
            }
        }

        WriteOutcome outcome = ResultOf(note, who, isRepeat);
        context.Account.Revision = outcome.Revision;
        try
        {
            Answer<TResponse> answer = await rebuild(this, request, outcome, context);
            context.Account.Effect = outcome.HasChanged ? CallEffect.Written : CallEffect.Executed;
            return answer;
        }
        catch (RefusalException refusal) when (WhyLost(refusal.Error) is { } why)
        {
            string cause = OnceErrors.LostAt(outcome.Revision, why);
            throw (outcome.HasChanged ? LimitErrors.WriteAnswerLost(cause) : LimitErrors.RequestAnswerLost(cause)).ToException();
        }
    }

    /// <summary>Waits as a linearizable read does. A member without a leader gives up early, so that the client can try another.</summary>
    private async Task CatchUpAsync(CallContext context)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        Task caughtUp = requests.Reads.WaitAsync(waiting.Token).AsTask();
        while (true)
        {
            try
            {
                await caughtUp.WaitAsync(member.Options.ElectionTimeout, member.Clock);
                return;
            }
            catch (TimeoutException) when (state.Lead == 0)
            {
                waiting.Cancel();
                throw EtcdErrors.TimeoutDueToConnectionLost.ToException();
            }
            catch (TimeoutException)
            {
                // The member is slow, and its leader is there.
            }
        }
    }

    /// <exception cref="RefusalException">The write has no result here, or that is a refusal.</exception>
    private WriteOutcome ResultOf(WriteNote note, AuthIdentity who, bool isRepeat)
    {
        requests.Access.Check(Right.User, who).ThrowIfRefused();
        if (outcomes.Find(note.Key) is not { Revision: > 0 } outcome)
            throw OnceErrors.CannotTell.ToException();
        if (outcome.Fingerprint != note.Fingerprint)
            throw OnceErrors.IdInUse.ToException();
        if (outcome.Detail is EtcdError refusal)
            throw (isRepeat ? OnceErrors.Refused(refusal.Code, refusal.Message) : refusal).ToException();
        return outcome;
    }

    private ResponseHeader HeaderOf(WriteOutcome outcome) => requests.Headers.Fill(new ResponseHeader { Revision = outcome.Revision });

    /// <returns>Null if another attempt may get the answer.</returns>
    private static string? WhyLost(EtcdError error) =>
        error == LimitErrors.RevisionLost ? "the history that it has read is compacted"
        : error == EtcdErrors.PermissionDenied ? "its user has lost the permission since"
        : null;

    private static (UInt128 Id, WriteTicket Ticket, bool IsRepeat)? MetadataOf(CallContext context)
    {
        UInt128 id = 0;
        bool hasId = context.RequestHeader(WriteMetadata.Id) is { Length: IdDigits } digits
            && UInt128.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);
        string? repeat = context.RequestHeader(WriteMetadata.Repeat);
        bool isSound = hasId && repeat is null or "true" or "false";
        return isSound && WriteTicket.Parse(context.RequestHeader(WriteMetadata.Ticket)) is { } ticket ? (id, ticket, repeat == "true") : null;
    }
}
