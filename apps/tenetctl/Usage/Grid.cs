using System.Text;

namespace Tenet.Ctl.Usage;

/// <summary>A table without borders that can be made to fit a width.</summary>
/// <param name="Titles">The headings.</param>
/// <param name="Rows">The cells, which are printable.</param>
/// <param name="TextColumns">The columns that are aligned left and may be cut. The others have numbers.</param>
internal sealed record Grid(string[] Titles, IReadOnlyList<string[]> Rows, int[] TextColumns)
{
    /// <summary>Texts are not cut to less than this while a column can be left out.</summary>
    public int TextWidthMin { get; init; } = 11;

    /// <summary>The columns to leave out if the table is too wide, the least useful first.</summary>
    public IReadOnlyList<int> Expendable { get; init; } = [];

    /// <summary>Draws the headings and the first rows within a width, as far as narrower gaps, fewer columns and cut texts allow.</summary>
    public IEnumerable<string> Lines(int rows, int width)
    {
        string[][] lines = [Titles, .. Rows.Take(rows)];
        int[] widths = [.. Titles.Select((_, column) => lines.Max(line => Math.Min(Width(line[column]), width)))];
        List<int> shown = [.. Enumerable.Range(0, Titles.Length)];
        int gap = Needed(2, int.MaxValue) <= width ? 2 : 1;
        foreach (int column in Expendable)
        {
            if (Needed(gap, TextWidthMin) > width)
                shown.Remove(column);
        }

        while (Needed(gap, int.MaxValue) > width && shown.Intersect(TextColumns).MaxBy(column => widths[column]) is int widest && widths[widest] > 1)
            widths[widest]--;
        return lines.Select(line => string.Join(new string(' ', gap), shown.Select(column => Cell(line[column], widths[column], TextColumns.Contains(column)))).TrimEnd());

        long Needed(int spaces, int textWidth) => shown.Sum(column => (long)spaces + (TextColumns.Contains(column) ? Math.Min(widths[column], textWidth) : widths[column])) - spaces;
    }

    /// <summary>Shortens a text to a width, and marks the cut.</summary>
    public static string Cut(string text, int width)
    {
        if (Width(text) <= width)
            return text;
        int length = 0;
        foreach (Rune rune in text.EnumerateRunes())
        {
            width -= Width(rune);
            if (width < 1)
                break;
            length += rune.Utf16SequenceLength;
        }

        return text[..length] + "…";
    }

    public static int Width(string text) => text.EnumerateRunes().Sum(Width);

    /// <summary>East Asian scripts and emoji take two cells.</summary>
    private static int Width(Rune rune) =>
        rune.Value is (>= 0x1100 and <= 0x115F) or (>= 0x2E80 and <= 0xD7A3) or (>= 0xF900 and <= 0xFAFF) or (>= 0xFE30 and <= 0xFF60) or >= 0x1F000 ? 2 : 1;

    private static string Cell(string text, int width, bool isText)
    {
        text = Cut(text, width);
        string padding = new(' ', width - Width(text));
        return isText ? text + padding : padding + text;
    }
}
