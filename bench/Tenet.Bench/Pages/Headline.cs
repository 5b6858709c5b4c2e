using System.Globalization;
using System.Text.RegularExpressions;

namespace Tenet.Bench.Pages;

/// <summary>The figures that the README, the performance page and its chart show. They are read from the benchmarks' tables, so no two can disagree.</summary>
internal sealed partial class Headline
{
    public const string Marker = "chart";
    public const string Page = "docs/performance.md";
    public const string Readme = "README.md";

    /// <summary>Each is a cost, so less is better.</summary>
    private static readonly Source[] Sources =
    [
        new("CPU time for an update of 2 KB, at 200 a second", "kubernetes", "CPU time for an update", Load: 1) { IsInReadme = true },
        new("CPU time for an update of 2 KB, at full load", "kubernetes", "CPU time for an update", Load: 3) { IsInReadme = true },
        new("CPU time for an update of 15 KB, at full load", "large", "update of 15 KB, three members: CPU time"),
        new("CPU time for a list of 5,000 objects of 15 KB", "large", "paged list of 5,000 objects of 15 KB: CPU time"),
        new("median time of a put, on a cloud's disk", "latency", "ext4, 2 KB, the leader", Load: 1) { IsInReadme = true },
        new("time from kill -9 of the leader to the next write", "cluster", "kill -9 of the leader to the next write, median") { IsInReadme = true },
        new("time of a start with 3 GB, on a slow disk", "cold", "start after `kill -9`"),
        new("time until a new member has 60,000 objects", "large", "a new member gets 60,000 objects: time"),
        new("time of a defragmentation under load", "defrag", "defragmentation, 2,000 puts/s: took"),
        new("memory at 200 updates a second", "kubernetes", "memory of the largest member", Load: 1) { IsInReadme = true },
        new("memory with 10,000 TLS clients", "fleet", "10,000 join steadily: peak memory"),
        new("memory of an idle member", "footprint", "idle, memory") { IsInReadme = true },
        new("size of the server program", "footprint", "size of the server (`tenet`)"),
    ];

    /// <param name="tables">The text of <see cref="MarkedTables.Page"/>.</param>
    public Headline(string tables) => Costs = [.. Sources.Select(source => Read(source, tables))];

    public IReadOnlyList<Cost> Costs { get; }

    public static void Write()
    {
        Headline headline = new(File.ReadAllText(MarkedTables.Page));
        File.WriteAllText(RatioChart.Image, RatioChart.Draw(headline.Costs));
        foreach (string page in (string[])[Page, Readme])
            File.WriteAllText(page, headline.Into(page, File.ReadAllText(page)));
    }

    /// <summary>Returns the text of a page with today's table. Its caption names each commit and machine that a row comes from.</summary>
    public string Into(string page, string text)
    {
        Cost[] costs = [.. Costs.Where(cost => page != Readme || cost.IsInReadme)];
        string table = Report.Table(
            [["less is better", "etcd", "Tenet", "ratio"], .. costs.Select(static cost => (string[])[cost.Label, cost.Etcd, cost.Tenet, cost.Ratio.ToString("0.00", CultureInfo.InvariantCulture)])]);
        string caption = $"Measured {string.Join("; and ", costs.Select(static cost => cost.Run).Distinct())}.";
        return MarkedTables.Replace(text, Marker, table + caption) ?? throw new InvalidDataException($"{page} has no marker \"{Marker}\"");
    }

    private static Cost Read(Source source, string tables)
    {
        string start = $"| {source.Row} |";

        // The first table of a benchmark that has the row is the one beside etcd.
        string table = MarkedTables.Commands(tables).Where(command => command.Split(' ')[0] == source.Group).Select(command => MarkedTables.TextOf(tables, command))
            .FirstOrDefault(text => text.Contains(start, StringComparison.Ordinal))
            ?? throw new InvalidDataException($"no table of \"{source.Group}\" has a row \"{source.Row}\"; name its row in {nameof(Headline)}");
        string[] cells = table[table.IndexOf(start, StringComparison.Ordinal)..].Split('\n')[0].Trim('|').Split('|', StringSplitOptions.TrimEntries);
        string[] values = source.Load is { } load ? cells[load].Split(['→', '(', ')'], StringSplitOptions.TrimEntries) : cells[1..];
        return new Cost(source.Label, values[0], values[1], double.Parse(values[2], CultureInfo.InvariantCulture), Run().Match(table).Value, source.IsInReadme);
    }

    [GeneratedRegex(@"at commit [^\n]*(?=\.\n)")]
    private static partial Regex Run();

    /// <summary>A row of a benchmark's table. With a load, that cell has "etcd → Tenet (ratio)". Without one, the row has a cell for each.</summary>
    private sealed record Source(string Label, string Group, string Row, int? Load = null)
    {
        public bool IsInReadme { get; init; }
    }
}

/// <summary>What etcd and Tenet need for one thing, and the run that has measured it.</summary>
internal sealed record Cost(string Label, string Etcd, string Tenet, double Ratio, string Run, bool IsInReadme);
