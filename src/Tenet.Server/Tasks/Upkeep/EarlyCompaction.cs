using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Apply;

namespace Tenet.Server.Tasks;

/// <summary>
/// Compacts the oldest history when the <see cref="HistoryBudget"/> is exceeded. Each voter does so for itself, because only it knows its sizes. Members that
/// act at once name about the same revision, so their compactions do not add up.
/// </summary>
internal sealed class EarlyCompaction(
    LocalMember member, MemberEnvironment environment, EngineState state, IHealingPermits healing, MemberData data, HistoryBudget budget, MemberRequests requests)
{
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private ulong _seenIndex;

    private bool MayPropose =>
        healing.Serves && state.Lead != 0 && !data.Alarms.IsRaised(AlarmType.Corrupt) && data.Members.Current.Find(member.MemberId) is { IsLearner: false };

    public TimeSpan NextInterval()
    {
        (ulong before, _seenIndex) = (_seenIndex, state.AppliedIndex);
        return before == _seenIndex && budget.IsKnown ? IdleInterval : BusyInterval;
    }

    public async Task RunAsync()
    {
        budget.DiskBytes = DatabaseVolume.FileBytesMax(environment, data.Backend) ?? 0;

        // Read first: a compaction that is applied after the check below then leaves the budget unknown.
        long compacted = data.Store.CompactRevision;
        if (data.Store.HasCompactionWork || data.Store.Prefixes.Whole is not { IsCounted: true })
            return;
        if (!budget.IsKnown)
        {
            await requests.Commits.CommitAsync().WaitAsync(member.StoppingToken);
            budget.OnSettled(compacted);
        }

        if (MayPropose && budget.Due() is { } due && budget.IsKnown)
            await CompactAsync(due.Revision, due.Limit);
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
        if (outcome.Error is { } error && error != EtcdErrors.Compacted)
            member.Log.Warn("upkeep failed to compact, and will try again", new LogField("error", error.Message));
    }
}
