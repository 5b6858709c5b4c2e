using System.Globalization;
using System.Text;

namespace Tenet.Bench.Pages;

/// <summary>Draws the chart at the top of the performance page.</summary>
internal static class RatioChart
{
    public const string Image = "docs/images/performance.svg";

    private const int Width = 560, Left = 16, Top = 62, RowHeight = 38;

    /// <summary>The length of a bar whose ratio is 1.</summary>
    private const int Unit = 320;

    /// <summary>Returns an SVG file. It has its own background, so it can be read on a dark page too.</summary>
    public static string Draw(IEnumerable<Cost> costs)
    {
        (string Label, double Ratio)[] rows = [.. costs.Select(static cost => (cost.Label, cost.Ratio)).OrderBy(static row => row.Ratio)];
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
            Add($"""<text x="{Left + Math.Max(length, Unit) + 6:F0}" y="{y + 29}" font-weight="bold">{ratio:F2}</text>""");
        }

        return svg.Append("</svg>\n").ToString();

        void Add(FormattableString line) => svg.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');
    }
}
