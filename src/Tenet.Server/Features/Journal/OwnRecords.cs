using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;

namespace Tenet.Server.Features.Journal;

/// <summary>Answers from this member's records alone, for its clients and its peers. It waits for the entries that an answer depends on.</summary>
internal sealed class OwnRecords(LocalMember member, MemberData data, RevisionTimes times, MemberRequests requests)
{
    public RevisionTimes Times => times;

    /// <summary>Answers a peer.</summary>
    public async Task<PeerPastResponse> TellAsync(PeerPastRequest request, CancellationToken cancellation)
    {
        if (request.Revisions.Count > PeerRecords.RevisionsMax)
            throw JournalErrors.TooManyRevisions(PeerRecords.RevisionsMax, request.Revisions.Count).ToException();
        PeerPastResponse response = new() { Records = { (await FactsOfAsync([.. request.Revisions], cancellation)).Select(static facts => facts.ToMessage()) } };
        DateTimeOffset time = DateTimeOffset.UnixEpoch.AddTicks(request.UnixNanos / TimeSpan.NanosecondsPerTick);
        if (request.UnixNanos > 0 && time <= member.Clock.GetUtcNow() && await FindAsync(time, cancellation) is ({ } state, _))
            (response.State, response.IsStateExact) = (state.Response, state.IsExact);
        return response;
    }

    /// <param name="revisions">In rising order.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<RevisionFacts[]> FactsOfAsync(long[] revisions, CancellationToken cancellation)
    {
        await WhenRecordedAsync(cancellation);
        return times.FactsOf(revisions);
    }

    /// <summary>Gets the state at a time, or why that is not known.</summary>
    public async Task<(TimedState? State, EtcdError? Refusal)> FindAsync(DateTimeOffset time, CancellationToken cancellation)
    {
        uint second = RevisionTimes.SecondOf(time);
        long millisecond = EntryRecorder.MillisecondOf(time);
        var state = JournalSearch.StateAt(times.Entries.Blocks(), millisecond);

        // No later write has been applied here. Either there is none, or this member is behind.
        if (state is { } found ? found.Until == long.MaxValue : !times.Reaches(second))
        {
            await requests.Reads.WaitAsync(cancellation);
            await WhenRecordedAsync(cancellation);
            state = JournalSearch.StateAt(times.Entries.Blocks(), millisecond);
        }

        // An entry of the same millisecond may be before the time or after it.
        if (state is var (exact, entry, until))
            return (Timed(exact, entry, until > millisecond ? time : DateTimeOffset.FromUnixTimeMilliseconds(until), isExact: true), null);
        EtcdError? refusal = times.FindRevisionBefore(second, data.Store.CurrentRevision, out long revision);
        return (refusal is null ? Timed(revision, 0, DateTimeOffset.FromUnixTimeSeconds(second), isExact: false) : null, refusal);
    }

    /// <summary>Readers see a revision just before its author is recorded.</summary>
    public Task WhenRecordedAsync(CancellationToken cancellation) => requests.WaitAsync(requests.Applied.WaitAsync(times.Entries.Begun), cancellation);

    private static TimedState Timed(long revision, ulong entry, DateTimeOffset time, bool isExact) => new(new() { Revision = revision, Entry = entry, UnixNanos = UnixNanos.Of(time) }, isExact);
}
