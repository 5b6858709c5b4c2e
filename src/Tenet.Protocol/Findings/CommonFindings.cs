using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Protocol.Findings;

/// <summary>The rules that a member applies to itself, and that an observer applies for etcd and older versions of Tenet.</summary>
internal static class CommonFindings
{
    /// <summary>etcd refuses writes at a member whose applied index is so far behind.</summary>
    public const ulong LagMax = 5_000;

    /// <summary>The share of a quota from which it is nearly full.</summary>
    public const double FillMax = 0.8;

    private const int GrowthDaysMin = 14;

    public static Finding NoLeader() => Finding.Of(
        "no-leader", Levels.Critical, "No leader",
        "Without a leader, writes and linearizable reads fail.",
        "An election takes a few seconds. If this lasts, bring back a majority of the voters, and check the network between them.");

    public static Finding? Behind(string name, ulong entries) => entries <= LagMax ? null : Finding.Of(
        "member-behind", Levels.Warning, $"{name} is behind",
        $"It has {Counted((long)entries, "entry", "entries")} still to apply. Its watchers hear of changes late.",
        "A member that has just started catches up by itself. If the number grows, check its disk and its network.",
        name);

    public static Finding NoSpace() => Finding.Of(
        "no-space", Levels.Critical, "Out of space",
        "The alarm NOSPACE is raised, so the cluster refuses writes. Reads and deletions work.",
        "`tenetctl usage` prints the commands that free space and end the alarm. Or raise the limit that is full, and run `tenetctl alarm disarm`.").OfCluster();

    public static Finding? NearQuota(string name, long used, long quota, string? remedy = null) => quota <= 0 || used < FillMax * quota ? null : Finding.Of(
        "quota-nearly-full", Levels.Warning, "Near the quota",
        $"The database of {name} has {ByteCounts.Format(used)} of {ByteCounts.Format(quota)}. At the quota, the cluster refuses writes.",
        remedy ?? "`tenetctl usage` shows what would free space. Or raise `--quota-backend-bytes`.");

    public static Finding? Growth(GrowthForecast? forecast)
    {
        if (forecast is not { IsKnown: true, BytesPerDay: > 0, DaysLeft: < GrowthDaysMin })
            return null;
        string place = forecast.Prefix.IsEmpty ? "" : $", mostly below {forecast.Prefix.ToStringUtf8()}";
        string when = forecast.DaysLeft == 0 ? "within a day" : $"in about {Counted(forecast.DaysLeft, "day")}";
        (string limit, string more) = forecast.IsLimitDisk ? ("disk", "enlarge the disk") : ("quota", "raise `--quota-backend-bytes`");
        return Finding.Of(
            "data-grows", Levels.Warning, "Live data grows",
            $"Live data grows by {ByteCounts.Format(forecast.BytesPerDay)} a day{place}, and fills the {limit} {when}.",
            $"Delete what is not needed, limit the prefix with `tenetctl quota set PREFIX --bytes SIZE`, or {more}.",
            limit);
    }

    public static Finding Corrupt() => Finding.Of(
        "data-differs", Levels.Critical, "Members have different data",
        "The alarm CORRUPT is raised. Members of Tenet replace the data that is wrong, which ends the alarm.",
        "If it stays, find the wrong member with `tenetctl endpoint hashkv --cluster`. Replace it before you run `tenetctl alarm disarm`.").OfCluster();

    /// <param name="name">The member that heals.</param>
    /// <param name="state">The name of its state, and what it waits for.</param>
    public static Finding Healing(string name, string state) => state.StartsWith("needs-operator", StringComparison.Ordinal)
        ? Finding.Of("healing-needs-operator", Levels.Critical, $"{name} cannot heal", $"Its data is damaged. Its state is {Ended(state)}", "Its log says what to run.", name)
        : Finding.Of("healing", Levels.Warning, $"{name} is healing", $"Its data is damaged or lost. Its state is {Ended(state)}", "Leave it running. Its log says what it waits for.", name);

    /// <param name="problems">What the writer says.</param>
    /// <param name="level">Critical if acknowledged writes may not be restorable.</param>
    public static Finding ArchiveFailing(IEnumerable<string> problems, string level) => Finding.Of(
        "archive-failing", level, "The archive is not well",
        $"{string.Join(' ', problems.Select(Sentence))} A restore may lack data, and the log that is kept meanwhile can fill the disk.",
        "Check the archive's storage, and read the writer's log. `tenetctl backup status` shows what can be restored.");

    /// <summary>The used share of a prefix's quota, by bytes or by keys.</summary>
    public static double FillOf(QuotaFill fill) => Math.Max(Share(fill.Bytes, fill.Quota.Bytes), Share(fill.Keys, fill.Quota.Keys));

    public static double Share(long used, long limit) => limit > 0 ? (double)used / limit : 0;
}
