using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Upkeep;

/// <summary>
/// Compacts the oldest history when the <see cref="UpkeepDecision"/> says so. Each voter does so for itself, because only it knows its sizes. Members that
/// act at once name about the same revision, so their compactions do not add up.
/// </summary>
internal sealed class EarlyCompaction(LocalMember member, IEngineView state, IHealing healing, MemberData data, SpaceMeter meter, MemberRequests requests)
{
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    /// <summary>History is recent for so long, so that a person has time to see a mistake.</summary>
    private static readonly TimeSpan RecentTime = TimeSpan.FromHours(1);

    /// <summary>Old history goes in steps of this length, because each compaction walks the whole index.</summary>
    private static readonly TimeSpan MarkInterval = TimeSpan.FromMinutes(5);

    /// <summary>While writes go on needing space, one compaction should free what they take in this time.</summary>
    private static readonly TimeSpan StrideTime = TimeSpan.FromSeconds(2);

    private readonly Queue<(TimeSpan At, long Revision)> _marks = new();
    private TimeSpan _nextMarkAt = TimeSpan.MinValue;
    private long _oldRevision;
    private (TimeSpan At, double Share) _stride;
    private ulong _seenIndex;

    private bool MayPropose =>
        healing.Serves && state.Lead != 0 && !data.Alarms.IsRaised(AlarmType.Corrupt) && data.Members.Current.Find(member.MemberId) is { IsLearner: false };

    public TimeSpan NextInterval()
    {
        (ulong before, _seenIndex) = (_seenIndex, state.AppliedIndex);
        return before == _seenIndex && meter.IsSettled && !meter.IsShort ? IdleInterval : BusyInterval;
    }

    public async Task RunAsync()
    {
        FollowAge();

        // Read first: a compaction that is applied after the check below then leaves the sizes unsettled.
        long compacted = data.Store.CompactRevision;
        if (data.Store.HasCompactionWork || data.Store.Prefixes.Whole is not { IsCounted: true })
            return;
        if (!meter.IsSettled)
        {
            await requests.Commits.CommitAsync().WaitAsync(member.StoppingToken);
            meter.OnSettled(compacted);
        }

        if (MayPropose && Due() is { } due && meter.IsSettled)
        {
            _stride = (member.Now, due.Stride);
            await CompactAsync(due.Revision, due.Limit);
        }
    }

    /// <summary>The marks are only in memory, so all history is recent after a start.</summary>
    private void FollowAge()
    {
        TimeSpan now = member.Now;
        if (now >= _nextMarkAt)
        {
            _marks.Enqueue((now, data.Store.CurrentRevision));
            _nextMarkAt = now + MarkInterval;
        }

        while (_marks.TryPeek(out var mark) && now - mark.At >= RecentTime)
            _oldRevision = _marks.Dequeue().Revision;
    }

    /// <summary>The compaction that is due, with the limit that demands it.</summary>
    private (long Revision, HistoryLimit Limit, double Stride)? Due()
    {
        (long Revision, HistoryLimit Limit, double Stride)? due = null;
        foreach (HistoryCut cut in meter.Decide().Cuts)
        {
            (long revision, double stride) = RevisionFor(cut);
            if (revision > (due?.Revision ?? data.Store.CompactRevision))
                due = (revision, cut.Limit, stride);
        }

        return due;
    }

    /// <summary>The revision at which a compaction frees about the share. If it frees less, another follows soon, and goes up to twice as far.</summary>
    private (long Revision, double Stride) RevisionFor(HistoryCut cut)
    {
        (long compacted, long current) = (data.Store.CompactRevision, data.Store.CurrentRevision);
        Revision first = MvccStore.EndOf(compacted);
        RecordBlocks blocks = data.Backend.Records.All();

        // There is no table while a leader's snapshot is installed.
        if (blocks.Count == 0 || (!cut.IsForWrites && _oldRevision <= compacted))
            return (compacted, 0);
        long After(double length) => Math.Min(current, blocks.RevisionAfter(first, (long)length) ?? current);
        (long written, long history) = (blocks.LengthFrom(first), Math.Max(1, data.Store.History().Length));

        // Memory goes by the number of old versions. Pages go by their size, which is about that of the writes that replace them. An import replaces none,
        // so the stride may have to pass more than the history's length.
        bool byCount = cut.Limit.Name == SpaceLimits.Memory;
        double whole = byCount ? 1 : Math.Max(1, (double)written / history);
        double strideMax = cut.Limit.Waits.Any(static wait => wait.IsDeletion) ? whole : (1 - HistoryLimit.Kept) * whole;
        double growth = Math.Min(2, StrideTime / (member.Now - _stride.At + BusyInterval));
        double stride = cut.IsForWrites ? Math.Max(cut.Share, Math.Min(strideMax, growth * _stride.Share)) : cut.Share * whole;
        long earliest = data.Store.RevisionFreeing(0) ?? compacted + 1;
        long freeing = cut.Share >= 1 ? current : Math.Max(earliest, (byCount ? data.Store.RevisionFreeing(stride) : null) ?? After(stride * history));

        double spared = cut.Spared * history;
        long latest = spared <= 0 ? current : HistoryLimit.Kept * written > spared ? After(written - spared) - 1 : compacted;
        latest = cut.IsForWrites ? latest : Math.Min(latest, _oldRevision);
        return (latest < earliest ? compacted : Math.Min(freeing, latest), cut.IsForWrites ? stride : 0);
    }

    private async Task CompactAsync(long revision, HistoryLimit limit)
    {
        member.Log.Info(
            $"upkeep compacts early, because the history takes too much of the {limit.Name}",
            new LogField("revision", revision),
            new LogField("kept-revisions", data.Store.CurrentRevision - revision),
            new LogField("limit-bytes", limit.Limit),
            new LogField("used-bytes", limit.Used),
            new LogField("history-bytes", limit.History));
        ApplyOutcome outcome = await requests.Proposals.SubmitAsync(new InternalRaftRequest { Compaction = CompactionAuthors.OfUpkeep(revision) });
        data.Compactions.OnCompactedEarly(revision, limit.Name);
        if (outcome.Error is { } error && error != EtcdErrors.Compacted)
            member.Log.Warn("upkeep failed to compact, and will try again", new LogField("error", error.Message));
    }
}
