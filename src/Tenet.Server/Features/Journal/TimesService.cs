using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Requests;

namespace Tenet.Server.Features.Journal;

/// <summary>The methods of tenetpb.History that turn times into revisions and back. They tell nothing about keys, so every user may call them.</summary>
internal sealed class TimesService(TimeProvider clock, MemberData data, RevisionTimes? recorded, MemberRequests requests)
{
    private const int RevisionsMax = 10_000;

    private RevisionTimes Times => recorded ?? throw JournalErrors.NoTimes.ToException();

    public async ValueTask<RevisionAtResponse> RevisionAt(RevisionAtRequest request, CallContext context)
    {
        RevisionAtResponse response = request.Revision == 0 ? await FindAsync(TimeOf(request.Moment), context) : await DescribeAsync(request.Revision, context);
        response.Header = requests.Headers.New();
        return response;
    }

    public ValueTask<TimesOfResponse> TimesOf(TimesOfRequest request, CallContext context)
    {
        if (request.Revisions.Count > RevisionsMax)
            throw JournalErrors.TooManyRevisions(RevisionsMax, request.Revisions.Count).ToException();
        return new(new TimesOfResponse
        {
            Header = requests.Headers.New(),
            UnixSeconds = { Times.SecondsOf(request.Revisions) },
            NowUnixNanos = UnixNanos.Of(clock.GetUtcNow()),
            OldestUnixSeconds = Times.Oldest,
        });
    }

    private async Task<RevisionAtResponse> DescribeAsync(long revision, CallContext context)
    {
        if (revision < 0)
            throw JournalErrors.NegativeRevision.ToException();
        if (revision > data.Store.CurrentRevision)
            await requests.Reads.WaitAsync(context.Cancellation);
        await WhenRecordedAsync(context);
        RevisionFacts facts = Times.FactsOf([revision])[0];
        return new RevisionAtResponse { Revision = revision, Entry = facts.Entry, UnixNanos = facts.UnixNanos };
    }

    private async Task<RevisionAtResponse> FindAsync(DateTimeOffset time, CallContext context)
    {
        uint second = RevisionTimes.SecondOf(time);
        long millisecond = EntryRecorder.MillisecondOf(time);
        var state = JournalSearch.StateAt(Times.Entries.Blocks(), millisecond);

        // No later write has been applied here. Either there is none, or this member is behind.
        if (state is { } found ? found.Until == long.MaxValue : !Times.Reaches(second))
        {
            await requests.Reads.WaitAsync(context.Cancellation);
            await WhenRecordedAsync(context);
            state = JournalSearch.StateAt(Times.Entries.Blocks(), millisecond);
        }

        // An entry of the same millisecond may be before the time or after it.
        if (state is var (exact, entry, until))
            return new RevisionAtResponse { Revision = exact, Entry = entry, UnixNanos = UnixNanos.Of(until > millisecond ? time : DateTimeOffset.FromUnixTimeMilliseconds(until)) };
        Times.FindRevisionBefore(second, data.Store.CurrentRevision, out long revision).ThrowIfRefused();
        return new RevisionAtResponse { Revision = revision, UnixNanos = UnixNanos.Of(DateTimeOffset.FromUnixTimeSeconds(second)) };
    }

    private Task WhenRecordedAsync(CallContext context) => requests.WaitAsync(requests.Applied.WaitAsync(Times.Entries.Begun), context);

    private DateTimeOffset TimeOf(Moment? moment)
    {
        if (moment is { WhenCase: Moment.WhenOneofCase.AgoNanos, AgoNanos: >= 0 })
        {
            Times.CountBack(TimeSpan.FromTicks(moment.AgoNanos / TimeSpan.NanosecondsPerTick), out DateTimeOffset past).ThrowIfRefused();
            return past;
        }

        if (moment is not { WhenCase: Moment.WhenOneofCase.UnixNanos })
            throw JournalErrors.NoMoment.ToException();
        DateTimeOffset time = DateTimeOffset.UnixEpoch.AddTicks(moment.UnixNanos / TimeSpan.NanosecondsPerTick);
        DateTimeOffset now = clock.GetUtcNow();
        if (time.ToUnixTimeSeconds() > now.ToUnixTimeSeconds())
            throw JournalErrors.TimeToCome($"{now.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}").ToException();
        return time < now ? time : now;
    }
}
