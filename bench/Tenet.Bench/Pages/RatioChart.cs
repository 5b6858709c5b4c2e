using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Tenet.Bench.Pages;

/// <summary>Draws the chart at the top of the performance page. It reads the page's own tables, so the two cannot disagree.</summary>
internal static partial class RatioChart
{
    public const string Page = "docs/performance.md";
    public const string Image = "docs/images/performance.svg";

    private const int Width = 560, Left = 16, Top = 62, RowHeight = 38;

    /// <summary>The length of a bar whose ratio is 1.</summary>
    private const int Unit = 320;

    /// <summary>Each is a cost, so less is better.</summary>
    private static readonly Bar[] Bars =
    [
        new("time from kill -9 of the leader to the next write", "cluster", "kill -9 of the leader to the next write, median"),
        new("start with 3 GB on a slow disk", "cold", "start after `kill -9`"),
        new("memory with 10,000 TLS clients", "fleet", "10,000 join steadily: peak memory"),
        new("CPU time for an update of 2 KB, at full load", "kubernetes", "CPU time for an update", Column: 3),
        new("CPU time for an update of 15 KB, at full load", "large", "update of 15 KB, three members: CPU time", Column: 3),
        new("memory at 200 updates a second", "kubernetes", "memory of the largest member", Column: 1),
        new("CPU time for an update of 2 KB, at 200 a second", "kubernetes", "CPU time for an update", Column: 1),
        new("CPU time for a list of 5,000 objects of 15 KB", "large", "paged list of 5,000 objects of 15 KB: CPU time", Column: 3),
        new("time until a new member has the data", "large", "a new member gets 60,000 objects: rate", Column: 2, IsRate: true),
        new("time of a defragmentation under load", "defrag", "defragmentation, 2,000 puts/s: took"),
        new("memory of an idle member", "footprint", "idle, memory"),
        new("size of the server program", "footprint", "size of the server (`tenet`)"),
    ];

    public static void Write() => File.WriteAllText(Image, Draw(File.ReadAllText(Page)));

    /// <summary>Returns an SVG file. It has its own background, so it can be read on a dark page too.</summary>
    public static string Draw(string page)
    {
        (string Label, double Ratio)[] rows = [.. Bars.Select(bar => (bar.Label, Ratio: RatioOf(bar, page))).OrderBy(static row => row.Ratio)];
        int height = Top + (rows.Length * RowHeight) + 8;
        StringBuilder svg = new();
        Add($"""<svg xmlns="http://www.w3.org/2000/svg" width="{Width}" height="{height}" viewBox="0 0 {Width} {height}" font-family="sans-serif" font-size="14" fill="#222">""");
        Add($"""<rect width="{Width}" height="{height}" rx="6" fill="#fff"/>""");
        Add($"""<text x="{Left}" y="26" font-size="16" font-weight="bold">What Tenet needs, as a share of what etcd 3.5 needs</text>""");
        Add($"""<text x="{Left + Unit}" y="50" text-anchor="middle">etcd</text>""");
        foreach ((int index, (string label, double ratio)) in rows.Index())
        {
            int y = Top + (index * RowHeight);
            double length = Math.Min(ratio * Unit, Width - Left - 52);
            Add($"""<text x="{Left}" y="{y + 12}">{label}</text>""");
            Add($"""<rect x="{Left}" y="{y + 17}" width="{Unit}" height="14" fill="#e4e7eb"/>""");
            Add($"""<rect x="{Left}" y="{y + 17}" width="{length:F0}" height="14" fill="{(ratio <= 1 ? "#1f6fb2" : "#c2570c")}"/>""");
            Add($"""<path d="M{Left + Unit} {y + 15}v18" stroke="#222"/>""");
            Add($"""<text x="{Left + length + 6:F0}" y="{y + 29}" font-weight="bold">{ratio:F2}</text>""");
        }

        return svg.Append("</svg>\n").ToString();

        void Add(FormattableString line) => svg.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');
    }

    private static double RatioOf(Bar bar, string page)
    {
        string TableOf(string command) => page[page.IndexOf($"<!-- bench: {command} -->", StringComparison.Ordinal)..].Split(MarkedTables.End)[0];

        // The first table of a benchmark that has the row is the one beside etcd.
        string[] cells = MarkedTables.Commands(page).Where(command => command.Split(' ')[0] == bar.Group).SelectMany(command => TableOf(command).Split('\n'))
            .Select(static line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries)).FirstOrDefault(cells => cells[0] == bar.Row)
            ?? throw new InvalidDataException($"no table of \"{bar.Group}\" has a row \"{bar.Row}\"; name its row in {nameof(RatioChart)}");
        string cell = cells[bar.Column ?? ^1];
        if (bar.Column is null || cell.Contains('→'))
            return Numbers(cell).Last();

        // This table ends with other ratios. etcd is in its first column.
        double ratio = Numbers(cell).First() / Numbers(cells[1]).First();
        return bar.IsRate ? 1 / ratio : ratio;
    }

    private static IEnumerable<double> Numbers(string cell) => Number().Matches(cell).Select(static number => double.Parse(number.Value, CultureInfo.InvariantCulture));

    [GeneratedRegex(@"\d[\d,.]*")]
    private static partial Regex Number();

    /// <summary>A row of a benchmark's table. Without a column, its last cell is the ratio.</summary>
    private sealed record Bar(string Label, string Group, string Row, Index? Column = null, bool IsRate = false);
}
