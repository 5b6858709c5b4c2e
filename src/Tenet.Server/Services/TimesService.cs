using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Requests;
using Tenet.Server.Times;

namespace Tenet.Server.Services;

/// <summary>The methods of tenetpb.History that turn times into revisions and back. They tell nothing about keys, so every user may call them.</summary>
internal sealed class TimesService(TimeProvider clock, MemberData data, MemberRequests requests)
{
    private const int RevisionsMax = 10_000;

    private RevisionTimes Times => data.Times ?? throw HistoryErrors.NoTimes.ToException();

    public async ValueTask<RevisionAtResponse> RevisionAt(RevisionAtRequest request, CallContext context)
    {
        uint second = RevisionTimes.SecondOf(TimeOf(request.Moment));

        // No later write has been applied here. Either there is none, or this member is behind.
        if (!Times.Reaches(second))
            await requests.Reads.WaitAsync(context.Cancellation);
        Times.FindRevisionBefore(second, data.Store.CurrentRevision, out long revision).ThrowIfRefused();
        return new RevisionAtResponse { Header = requests.Headers.New(), Revision = revision, UnixNanos = UnixNanos.Of(DateTimeOffset.FromUnixTimeSeconds(second)) };
    }

    public ValueTask<TimesOfResponse> TimesOf(TimesOfRequest request, CallContext context)
    {
        if (request.Revisions.Count > RevisionsMax)
            throw HistoryErrors.TooManyRevisions(RevisionsMax, request.Revisions.Count).ToException();
        return new(new TimesOfResponse
        {
            Header = requests.Headers.New(),
            UnixSeconds = { Times.SecondsOf(request.Revisions) },
            NowUnixNanos = UnixNanos.Of(clock.GetUtcNow()),
            OldestUnixSeconds = Times.Oldest,
        });
    }

    private DateTimeOffset TimeOf(Moment? moment)
    {
        if (moment is { WhenCase: Moment.WhenOneofCase.AgoNanos, AgoNanos: >= 0 })
        {
            Times.CountBack(TimeSpan.FromTicks(moment.AgoNanos / TimeSpan.NanosecondsPerTick), out DateTimeOffset past).ThrowIfRefused();
            return past;
        }

        if (moment is not { WhenCase: Moment.WhenOneofCase.UnixNanos })
            throw HistoryErrors.NoMoment.ToException();
        DateTimeOffset time = DateTimeOffset.UnixEpoch.AddTicks(moment.UnixNanos / TimeSpan.NanosecondsPerTick);
        DateTimeOffset now = clock.GetUtcNow();
        return time.ToUnixTimeSeconds() <= now.ToUnixTimeSeconds()
            ? time
            : throw HistoryErrors.TimeToCome($"{now.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}").ToException();
    }
}
