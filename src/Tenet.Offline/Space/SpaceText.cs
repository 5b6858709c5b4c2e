using System.Globalization;
using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Foundation.Text;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Offline.Space;

/// <summary>Writes a <see cref="SpaceReport"/> for people. Names stand last in their lines, so none has to be cut to fit.</summary>
internal static class SpaceText
{
    public const string Unknown = "?";

    private const int QuotasMax = 10;

    public static void Write(OutputWriter output, SpaceReport report)
    {
        foreach (string line in Heading(report).Concat(Limits(report.Space.Decision)).Concat(Tables(report)).Concat(Quotas(report.Space)).Concat(Advice(report.Advice)))
            output.Line(line);
    }

    /// <summary>Formats a key or prefix. One that could be taken for anything else, or could control a terminal, is quoted.</summary>
    public static string Name(ByteString name)
    {
        string quoted = GoQuote.Bytes(name.Span);
        return name.IsEmpty || quoted.AsSpan().ContainsAny(@"\ (") ? quoted : quoted[1..^1];
    }

    public static string Keys(long count) => count == 1 ? "1 key" : $"{Number(count)} keys";

    public static string Number(long count) => count.ToString("N0", CultureInfo.InvariantCulture);

    private static IEnumerable<string> Heading(SpaceReport report)
    {
        SpaceResponse space = report.Space;
        string below = space.Total.Name.IsEmpty ? "" : $" with the prefix {Name(space.Total.Name)}";
        yield return $"{Keys(space.Total.Keys)}{below} at revision {space.Header.Revision}.";
        if (space.IsRestricted)
            yield return "Only the keys that you may read are counted.";
        if (!report.KnowsHistory)
            yield return $"History and writes are unknown ({Unknown}): etcd, an older Tenet or a gRPC proxy cannot tell them.";
        else if (space.CompactRevision > 0)
            yield return $"Writes are counted since the compaction at revision {space.CompactRevision}.";
        else
            yield return "Writes are counted since revision 1: the history was never compacted.";
        if (space.DatabaseBytes > 0)
            yield return Database(space);
        if (space.HasUpkeep)
            yield return "Upkeep compacts and defragments it as needed.";
        if (space.Decision is { } decision && decision.Leases + decision.Users + decision.Roles > 0)
            yield return $"Leases: {Number(decision.Leases)}, of which {Number(decision.UnusedLeases)} have no keys. Users: {Number(decision.Users)}. Roles: {Number(decision.Roles)}.";
        if (space.Decision is { ShortHistory: [_, ..] shortHistory })
            yield return shortHistory;
        if (space.Growth is { } growth)
            yield return Growth(growth);
        if (space.HasNoSpaceAlarm)
            yield return "The NOSPACE alarm is raised: only reads and deletions are served.";
    }

    private static string Database(SpaceResponse space)
    {
        string sizes = $"The database has {ByteCounts.Format(space.DatabaseBytes)}, of which {ByteCounts.Format(space.DatabaseBytesInUse)} are in use.";
        long used = space.IsQuotaForBytesInUse ? space.DatabaseBytesInUse : space.DatabaseBytes;
        return space.QuotaBytes > 0 ? $"{sizes} It fills {Share(used, space.QuotaBytes)} of its quota of {ByteCounts.Format(space.QuotaBytes)}." : sizes;
    }

    private static IEnumerable<string> Limits(SpaceDecision? decision) =>
        Table(["FULL", "OF", "KEYS", "HISTORY", "GAPS", "LEASES", "USERS", "LIMIT"], [.. decision?.Limits.Select(LimitCells) ?? []]);

    private static string[] LimitCells(SpaceLimit limit)
    {
        long[] sizes = [limit.LimitBytes, limit.KeyBytes(), limit.HistoryBytes, limit.GapBytes, limit.LeaseBytes, limit.UserBytes];
        return [Share(Math.Min(limit.UsedBytes, limit.LimitBytes), limit.LimitBytes), .. sizes.Select(static bytes => ByteCounts.Format(bytes)), limit.Name];
    }

    private static string Growth(GrowthForecast growth)
    {
        if (!growth.IsKnown)
            return "The growth of live data is not known yet: a member needs up to three days after its start.";
        if (growth.BytesPerDay == 0)
            return "Live data shows no steady growth.";
        string place = growth.Prefix.IsEmpty ? "" : $", mostly below {Name(growth.Prefix)}";
        string end = growth.IsLimitDisk ? "this member's disk" : "the quota";
        string time = growth.DaysLeft switch
        {
            0 => "within a day",
            1 => "in about 1 day",
            > 365 => "in more than a year",
            _ => $"in about {growth.DaysLeft} days",
        };
        return $"Live data grows by {ByteCounts.Format(growth.BytesPerDay)} a day{place}, and fills {end} {time}.";
    }

    private static IEnumerable<string> Quotas(SpaceResponse space)
    {
        IEnumerable<string> table = QuotaReport.Table(space.Quotas.OrderByDescending(QuotaReport.FillOf).Take(QuotasMax));
        return space.Quotas.Count > QuotasMax ? table.Append($"These are the fullest of {Number(space.Quotas.Count)} quotas. 'tenetctl quota list' shows all.") : table;
    }

    private static IEnumerable<string> Tables(SpaceReport report)
    {
        SpaceAmounts total = SpaceAmounts.Of(report.Space.Total);
        if (total == default)
            return [];
        List<string[]> prefixes = [.. report.Prefixes.Select(row => PrefixCells(SpaceAmounts.Of(row), row.IsKey ? $"{KeyName(row)} (key)" : Name(row.Name)))];
        if (report.OtherPrefixes > 0)
            prefixes.Add(PrefixCells(report.Others, $"({Number(report.OtherPrefixes)} more)"));
        prefixes.Add(PrefixCells(total, "(total)"));
        return
        [
            .. Table(["SHARE", "KEYS", "LIVE", "HISTORY", "WRITES", "PREFIX"], prefixes),
            .. Table(["LIVE", "HISTORY", "WRITES", "LARGEST KEYS"], [.. report.Space.LargestKeys.Select(KeyCells)]),
            .. Table(["LIVE", "HISTORY", "WRITES", "MOST REWRITTEN KEYS"], [.. report.Space.MostWrittenKeys.Where(static row => row.HistoryBytes > 0).Select(KeyCells)]),
        ];

        string[] PrefixCells(SpaceAmounts amounts, string name) =>
            [report.IsByWrites ? Share(amounts.Writes, total.Writes) : Share(amounts.Bytes, total.Bytes), Number(amounts.Keys), .. Sizes(amounts), name];

        string[] KeyCells(SpaceRow row) => [.. Sizes(SpaceAmounts.Of(row)), row.Keys == 0 ? $"{KeyName(row)} (deleted)" : KeyName(row)];

        string[] Sizes(SpaceAmounts amounts) => report.KnowsHistory
            ? [ByteCounts.Format(amounts.LiveBytes), ByteCounts.Format(amounts.HistoryBytes), Number(amounts.Writes)]
            : [ByteCounts.Format(amounts.LiveBytes), Unknown, Unknown];
    }

    private static string KeyName(SpaceRow row) => row.IsCut ? $"{Name(row.Name)} (cut)" : Name(row.Name);

    public static string Share(double part, long whole) => (100.0 * part / Math.Max(1, whole)) switch
    {
        > 0 and < 1 => "<1%",
        > 99 and < 100 => ">99%",
        var percent => string.Create(CultureInfo.InvariantCulture, $"{percent:0}%"),
    };

    public static IEnumerable<string> Table(string[] titles, List<string[]> rows)
    {
        if (rows.Count == 0)
            return [];
        string[][] lines = [titles, .. rows];
        int[] widths = [.. titles.SkipLast(1).Select((_, column) => lines.Max(line => line[column].Length))];
        return lines.Select(line => string.Join("  ", widths.Select((width, column) => line[column].PadLeft(width)).Append(line[^1]))).Prepend("");
    }

    private static IEnumerable<string> Advice(SpaceAdvice? advice) => advice is null
        ? []
        : ["", .. advice.Findings, .. advice.Remedies.SelectMany(static remedy => remedy.Commands.Select(static command => $"  {command}").Prepend(remedy.Text).Prepend(""))];
}
