namespace Tenet.Bench.Pages;

/// <summary>The result of one benchmark.</summary>
/// <param name="Text">For the terminal.</param>
/// <param name="Tables">For the manual, in Markdown. They have only what was measured.</param>
internal sealed record Report(string Text, string Tables)
{
    /// <summary>The same table for both. The first row is its head.</summary>
    public static Report Of(IReadOnlyList<string[]> rows)
    {
        string Line(string[] cells) => string.Join("  ", cells.Select((cell, column) => cell.PadRight(rows.Max(row => row[column].Length)))).TrimEnd();

        return new Report(string.Join('\n', rows.Select(Line)), Table(rows));
    }

    /// <summary>A Markdown table. The first row is its head.</summary>
    public static string Table(IReadOnlyList<string[]> rows)
    {
        static string Line(string[] cells) => $"| {string.Join(" | ", cells)} |\n";

        return $"{Line(rows[0])}|{string.Concat(Enumerable.Repeat("---|", rows[0].Length))}\n{string.Concat(rows.Skip(1).Select(Line))}\n";
    }
}
