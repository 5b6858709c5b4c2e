using Tenet.Archive;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>tenetpb.History/ArchivedRange: keys of a past state from the archive, for root. Other readers may ask which state a moment is.</summary>
internal sealed class ArchivedRangeService(LocalMember member, MvccStore live, MemberRequests requests, ArchiveRelay archive)
{
    public async Task ArchivedRange(ArchivedRangeRequest request, IResponseWriter<ArchivedRangeResponse> responses, CallContext context)
    {
        context.Account.Key = request.Key;
        RangeRequest range = new() { Key = request.Key, RangeEnd = request.RangeEnd };
        Admission.CheckStream(range).ThrowIfRefused();
        ArchiveTarget target = TargetOf(request);
        await requests.Reads.WaitAsync(context.Cancellation);
        AuthIdentity who = await requests.Access.IdentifyAsync(context);
        if (requests.Access.For(who).Check(range) is { } refusal)
            throw requests.Access.Refuse(who, range.Key.Span, refusal);
        long liveRevision = live.CurrentRevision;
        bool isOwn = request.Timeline == 0 || request.Timeline == member.ClusterId || target.Revision is null;
        if (isOwn && target.Revision > liveRevision)
            throw EtcdErrors.FutureRevision.ToException();
        string? timeline = isOwn ? null : HexId.Text(request.Timeline);
        PastReads past = request.IsPointOnly ? archive.Past : archive.CompactedFor(requests.Access.Check(Right.Root, who) is null);
        await archive.SendAsync(past.ReadAsync(target, timeline, liveRevision, request.IsPointOnly ? null : range, context.Cancellation), SendAsync, who, context);

        async Task SendAsync(ArchivedRangeResponse response)
        {
            response.Header = requests.Headers.New();
            await responses.WriteAsync(response, context.Cancellation);
        }
    }

    private ArchiveTarget TargetOf(ArchivedRangeRequest request)
    {
        DateTimeOffset now = member.Clock.GetUtcNow();
        ArchiveTarget target = request switch
        {
            { Revision: > 0 } => new(request.Revision, null),
            { Revision: 0, Moment.WhenCase: Moment.WhenOneofCase.UnixNanos } => new(null, DateTimeOffset.UnixEpoch.AddTicks(request.Moment.UnixNanos / TimeSpan.NanosecondsPerTick)),
            { Revision: 0, Moment.WhenCase: Moment.WhenOneofCase.AgoNanos } => new(null, now.AddTicks(-(request.Moment.AgoNanos / TimeSpan.NanosecondsPerTick))),
            _ => throw ArchiveErrors.NoArchiveTarget.ToException(),
        };
        return target.Time > now ? throw ArchiveErrors.ArchiveTimeToCome(ArchivePoint.Text(now)).ToException() : target;
    }
}
