using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Archiving;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Services;

/// <summary>tenetpb.History/ArchivedRange: keys of a past state from the archive, for a caller that may read them today.</summary>
internal sealed class ArchivedRangeService(LocalMember member, MvccStore live, MemberRequests requests, MemberArchive? archive)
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
        if (target.Revision > liveRevision)
            throw EtcdErrors.FutureRevision.ToException();
        if (archive is null)
            throw HistoryErrors.NoArchive.ToException();
        await using IAsyncEnumerator<ArchivedRangeResponse> past = archive.Past.ReadAsync(target, liveRevision, range, context.Cancellation).GetAsyncEnumerator();
        while (await NextAsync(past, who, context))
        {
            past.Current.Header = requests.Headers.New();
            await responses.WriteAsync(past.Current, context.Cancellation);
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
            _ => throw HistoryErrors.NoArchiveTarget.ToException(),
        };
        return target.Time > now ? throw HistoryErrors.ArchiveTimeToCome(ArchivePoint.Text(now)).ToException() : target;
    }

    /// <summary>Damage in the archive or in the restored database must not reach the gate, which would take it for the member's own.</summary>
    private async Task<bool> NextAsync(IAsyncEnumerator<ArchivedRangeResponse> past, AuthIdentity who, CallContext context)
    {
        try
        {
            return await past.MoveNextAsync();
        }
        catch (Exception failure) when (!context.Cancellation.IsCancellationRequested)
        {
            throw RefusalFor(failure, who).ToException();
        }
        catch (Exception)
        {
            throw new OperationCanceledException(context.Cancellation);
        }
    }

    private EtcdError RefusalFor(Exception failure, AuthIdentity who)
    {
        if (member.StoppingToken.IsCancellationRequested)
            return EtcdErrors.Stopped;
        if (failure is PastLackException)
            return HistoryErrors.NotInArchive(failure.Message);
        member.Log.Warn("failed to read a past state from the archive for a client", new LogField("error", failure.Message));

        // The cause names paths and buckets, which only root may know.
        bool isRoot = requests.Access.Check(Right.Root, who) is null;
        string cause = isRoot ? failure.Message : "the member's log says why";
        return failure is ProofPostponedException
            ? HistoryErrors.NoRoomToRestore(cause)
            : HistoryErrors.RestoreFailed(cause);
    }
}
