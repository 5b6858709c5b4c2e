using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Server.Findings;

/// <summary>Whether the member's disks sync in time, by the measure of etcd's alerts: the 99th percentile of five minutes.</summary>
internal sealed class SyncRules(LocalMember member) : IFindingRules
{
    private readonly RecentSyncs _log = new(member.Metrics.SlowLogSyncs, "syncs of its write-ahead log");
    private readonly RecentSyncs _database = new(member.Metrics.SlowCommits, "commits of its database");

    public IEnumerable<Symptom> Look()
    {
        string? log = _log.Complaint(member.Now);
        string? database = _database.Complaint(member.Now);
        if (log is not null || database is not null)
            yield return new(Slow(log, database)) { IsPublic = true };
    }

    private Finding Slow(string? log, string? database)
    {
        string name = member.Options.Name;
        string logDisk = string.IsNullOrEmpty(member.Options.WalDirectory) ? "`--data-dir`" : "`--wal-dir`";
        string disks = Listed(new[] { log is null ? null : logDisk, database is null ? null : "`--data-dir`" }.OfType<string>().Distinct());
        string effect = log is null ? "Calls wait if its batch in memory fills up." : "Its clients' writes wait for that, and all writes if a majority is slow.";
        return Finding.Of(
            "disk-slow", Levels.Warning, $"A disk of {name} is slow",
            $"{log}{database}{effect}",
            $"Watch the disk of {disks} with `iostat -x 5`. If it is slow there too, move other programs off it, raise its IOPS, or take a faster one. If not, give the member more CPU.",
            name);
    }

    /// <summary>The syncs of the last minutes, in slices of <see cref="MemberFindings.Interval"/>.</summary>
    private sealed class RecentSyncs(SlowSyncs syncs, string what)
    {
        /// <summary>One pause of a disk is no percentile. So many slices must have a slow sync.</summary>
        private const int SlowSlicesMin = 6;

        private static readonly long SlicesMax = TimeSpan.FromMinutes(5).Ticks / MemberFindings.Interval.Ticks;

        /// <summary>The newest first.</summary>
        private readonly List<(long Number, SyncCounts Counts)> _slices = [];

        /// <returns>A sentence and a space; null if the syncs are in time.</returns>
        public string? Complaint(TimeSpan now)
        {
            long number = now.Ticks / MemberFindings.Interval.Ticks;
            if (_slices is [] || _slices[0].Number != number)
                _slices.Insert(0, (number, default));
            _slices[0] = (number, _slices[0].Counts.Plus(syncs.Take()));
            _slices.RemoveAll(slice => number - slice.Number >= SlicesMax);

            // A slow disk makes few syncs. The many fast ones from before must not hide them, so each span that ends now is judged.
            SyncCounts sum = default;
            int slowSlices = 0;
            foreach ((long first, SyncCounts counts) in _slices)
            {
                sum = sum.Plus(counts);
                slowSlices += counts.Slow > 0 ? 1 : 0;
                if (slowSlices >= SlowSlicesMin && 100 * sum.Slow > sum.All)
                    return Sentence(sum, (number - first + 1) * MemberFindings.Interval);
            }

            return null;
        }

        private string Sentence(SyncCounts sum, TimeSpan span) =>
            $"In the last {Duration(span)}, {sum.Slow} of {sum.All} {what} took more than {Seconds(syncs.Limit)}, on average {Seconds(sum.SlowTime / sum.Slow)}. ";
    }
}
