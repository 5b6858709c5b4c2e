using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Features.Archive;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Journal;

/// <summary>tenetpb.History/Changes: admits the call, and fixes its keys and its last revision.</summary>
internal sealed class ChangesService(
    LocalMember member, MemberData data, OwnRecords? recorded, Func<TimeSpan, PeerRecords> peers, MemberRequests requests, ArchiveRelay archive)
{
    /// <summary>One page is being sent and has its encoding, one waits, and a restore fills the next.</summary>
    private const int PagesAtOnce = 4;

    public async Task Changes(ChangesRequest request, IResponseWriter<ChangesResponse> responses, CallContext context)
    {
        context.Account.Key = request.Key;
        Admission.CheckStream(new RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd }).ThrowIfRefused();
        if (request.AfterRevision < 0 || request.UntilRevision < 0)
            throw JournalErrors.NegativeRevision.ToException();
        await requests.Reads.WaitAsync(context.Cancellation);
        AuthIdentity who = await requests.Access.IdentifyAsync(context);
        AuthView users = requests.Access.View;
        if (ReadableKeys.Check(request, users, who) is { } refusal)
            throw requests.Access.Refuse(who, request.Key.Span, refusal);
        long until = await LastRevisionAsync(request, context);
        await context.Account.ReserveAsync(Math.Min(PagesAtOnce * ChangeScan.PageBytesMax, context.Account.Budget.ReservationMax), context.Cancellation);

        bool isRestricted = users.CheckRead(who, request.Key.Span, request.RangeEnd.Span) is not null;
        Func<ReadOnlySpan<byte>, bool>? isVisible = isRestricted ? key => users.CheckRead(who, key, []) is null : null;
        await using ArchivedRecords archived = new(archive, () => new(new(request) { ValuesUntilRevision = 0 }, isVisible), () => recorded!.Times.LastUnrecorded(until), who, context);
        ChangeStamps? stamps = recorded is null ? null : new(recorded.Times, peers(member.Options.RequestTimeout), archived, context.Cancellation);
        ChangesCall call = new(member, data, requests, archive, responses, context)
        {
            Who = who,
            IsRoot = users.CheckRoot(who) is null,
            Scan = new(request, isVisible),
            Stamps = stamps,
            Until = until,
        };
        long after = await call.RunAsync(request.AfterRevision, request.IsLiveOnly);
        await call.SendAsync(new ChangesResponse { IsComplete = true, AfterRevision = after, IsRestricted = isRestricted, Lack = stamps?.Lack ?? "" });
    }

    private async Task<long> LastRevisionAsync(ChangesRequest request, CallContext context)
    {
        long current = data.Store.CurrentRevision;
        if (Math.Max(request.AfterRevision, request.UntilRevision) > current)
            throw EtcdErrors.FutureRevision.ToException();
        if (recorded is not null)
            await recorded.WhenRecordedAsync(context.Cancellation);
        return request.UntilRevision == 0 ? current : request.UntilRevision;
    }
}
