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
            await CompactAsync(due.Revision, due.Limit);
    }

    /// <summary>The compaction that is due, with the limit that demands it.</summary>
    private (long Revision, HistoryLimit Limit)? Due()
    {
        (long Revision, HistoryLimit Limit)? due = null;
        foreach (HistoryLimit limit in meter.Decide().Excesses)
        {
            long revision = RevisionFor(limit);
            if (revision > (due?.Revision ?? data.Store.CompactRevision))
                due = (revision, limit);
        }

        return due;
    }

    /// <summary>The revision at which a compaction frees about the excess. If it frees less, another follows.</summary>
    private long RevisionFor(HistoryLimit limit)
    {
        (long compacted, long current) = (data.Store.CompactRevision, data.Store.CurrentRevision);
        Revision first = MvccStore.EndOf(compacted);
        RecordBlocks blocks = data.Backend.Records.All();

        // There is no table while a leader's snapshot is installed.
        if (blocks.Count == 0)
            return compacted;
        long After(double length) => Math.Min(current, blocks.RevisionAfter(first, (long)length) ?? current);
        (long written, long history) = (blocks.LengthFrom(first), data.Store.History().Length);

        // Memory goes by the number of old versions. Pages go by their size, which is about that of the writes that replace them. An import replaces none.
        long earliest = data.Store.RevisionFreeing(0) ?? compacted + 1;
        long freeing = limit.Name == SpaceLimits.Memory && !limit.BlocksDeletion
            ? data.Store.RevisionFreeing(limit.Excess) ?? earliest
            : Math.Max(earliest, After(limit.Excess * Math.Max(written, history)));
        double spared = limit.Spared(member.Options.MaxRequestBytes) * history;
        if (spared <= 0)
            return Math.Min(freeing, current);

        // A large deletion turns live data into history at once. Only a compaction beyond it would end that excess, and nobody could undo the deletion
        // then. So a revision stays until enough has been written after it.
        long latest = HistoryLimit.Kept * written > spared ? After(written - spared) - 1 : compacted;
        return latest < earliest ? compacted : Math.Min(freeing, latest);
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
