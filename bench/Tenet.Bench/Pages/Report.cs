namespace Tenet.Bench.Pages;

/// <summary>The result of one benchmark.</summary>
/// <param name="Text">For the terminal.</param>
/// <param name="Tables">For the manual, in Markdown.</param>
/// <param name="Summary">For the README, if that shows fewer figures.</param>
internal sealed record Report(string Text, string Tables, string? Summary = null)
{
    /// <summary>A Markdown table. The first row is its head.</summary>
    public static string Table(IReadOnlyList<string[]> rows)
    {
        static string Line(string[] cells) => $"| {string.Join(" | ", cells)} |\n";

        return $"{Line(rows[0])}|{string.Concat(Enumerable.Repeat("---|", rows[0].Length))}\n{string.Concat(rows.Skip(1).Select(Line))}\n";
    }
}
