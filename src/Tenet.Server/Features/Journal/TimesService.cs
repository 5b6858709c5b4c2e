using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;

namespace Tenet.Server.Features.Journal;

/// <summary>The methods of tenetpb.History that turn times into revisions and back. They tell nothing about keys, so every user may call them.</summary>
internal sealed class TimesService(LocalMember member, MemberData data, OwnRecords? recorded, Func<TimeSpan, PeerRecords> peers, MemberRequests requests)
{
    private const int RevisionsMax = 10_000;
    private const long NanosPerSecond = 1_000_000_000;

    private OwnRecords Own => recorded ?? throw JournalErrors.NoTimes.ToException();

    public async ValueTask<RevisionAtResponse> RevisionAt(RevisionAtRequest request, CallContext context)
    {
        RevisionAtResponse response = request.Revision == 0 ? await FindAsync(TimeOf(request.Moment), context) : await DescribeAsync(request.Revision, context);
        response.Header = requests.Headers.New();
        return response;
    }

    public async ValueTask<TimesOfResponse> TimesOf(TimesOfRequest request, CallContext context)
    {
        if (request.Revisions.Count > RevisionsMax)
            throw JournalErrors.TooManyRevisions(RevisionsMax, request.Revisions.Count).ToException();
        long[] seconds = Own.Times.SecondsOf(request.Revisions);
        long[] open = [.. request.Revisions.Where((revision, at) => seconds[at] == 0 && revision <= data.Store.CurrentRevision).Distinct().Order()];
        RevisionFacts[] facts = new RevisionFacts[open.Length];
        await NewPeers().CompleteAsync(open, facts, context.Cancellation);
        for (int at = 0; at < seconds.Length; at++)
        {
            if (Array.BinarySearch(open, request.Revisions[at]) is >= 0 and int place)
                seconds[at] = facts[place].UnixNanos / NanosPerSecond;
        }

        return new TimesOfResponse
        {
            Header = requests.Headers.New(),
            UnixSeconds = { seconds },
            NowUnixNanos = UnixNanos.Of(member.Clock.GetUtcNow()),
            OldestUnixSeconds = Own.Times.Oldest,
        };
    }

    /// <summary>A client waits some seconds for these calls, and a silent peer must not use them up.</summary>
    private PeerRecords NewPeers() => peers(2 * member.Options.ElectionTimeout);

    private async Task<RevisionAtResponse> DescribeAsync(long revision, CallContext context)
    {
        if (revision < 0)
            throw JournalErrors.NegativeRevision.ToException();
        if (revision > data.Store.CurrentRevision)
            await requests.Reads.WaitAsync(context.Cancellation);
        RevisionFacts[] facts = await Own.FactsOfAsync([revision], context.Cancellation);
        await NewPeers().CompleteAsync([revision], facts, context.Cancellation);
        return new RevisionAtResponse { Revision = revision, Entry = facts[0].Entry, UnixNanos = facts[0].UnixNanos };
    }

    private async Task<RevisionAtResponse> FindAsync(DateTimeOffset time, CallContext context)
    {
        (TimedState? own, EtcdError? refusal) = await Own.FindAsync(time, context.Cancellation);
        PeerRecords others = NewPeers();
        if (await others.RefineAsync(time, own, context.Cancellation) is { } best)
            return best.Response;
        throw (others.Failed.Count == 0 ? refusal! : JournalErrors.TimeOfSilentMembers(refusal!.Message, PeerSurvey.Names(others.Failed))).ToException();
    }

    private DateTimeOffset TimeOf(Moment? moment)
    {
        if (moment is { WhenCase: Moment.WhenOneofCase.AgoNanos, AgoNanos: >= 0 })
        {
            Own.Times.CountBack(TimeSpan.FromTicks(moment.AgoNanos / TimeSpan.NanosecondsPerTick), out DateTimeOffset past).ThrowIfRefused();
            return past;
        }

        if (moment is not { WhenCase: Moment.WhenOneofCase.UnixNanos })
            throw JournalErrors.NoMoment.ToException();
        DateTimeOffset time = DateTimeOffset.UnixEpoch.AddTicks(moment.UnixNanos / TimeSpan.NanosecondsPerTick);
        DateTimeOffset now = member.Clock.GetUtcNow();
        if (time.ToUnixTimeSeconds() > now.ToUnixTimeSeconds())
            throw JournalErrors.TimeToCome($"{now.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}").ToException();
        return time < now ? time : now;
    }
}
