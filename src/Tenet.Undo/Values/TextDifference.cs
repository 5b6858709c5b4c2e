namespace Tenet.Undo.Values;

/// <summary>Compares two texts by lines.</summary>
internal static class TextDifference
{
    /// <summary>At each place that differs: the old lines, then the new ones. A text that does not exist is null.</summary>
    public static IEnumerable<ChangedLine> Of(string? before, string? after)
    {
        bool allEndLines = before is null or [.., '\n'] && after is null or [.., '\n'];
        (string[] old, string[] fresh) = (Split(before, allEndLines), Split(after, allEndLines));
        bool isNumbered = before is not null && after is not null && Math.Max(old.Length, fresh.Length) > 1;
        return Alignment.Hunks<string>(old, fresh).SelectMany(Both);

        IEnumerable<ChangedLine> Both(Hunk hunk)
        {
            ArraySegment<string> removed = new(old, hunk.OldStart, hunk.OldCount), added = new(fresh, hunk.NewStart, hunk.NewCount);
            return Side(false, removed, added).Concat(Side(true, added, removed));
        }

        // A hunk that was too large to search can have equal lines.
        IEnumerable<ChangedLine> Side(bool isNew, ArraySegment<string> lines, ArraySegment<string> others) => lines
            .Select((line, at) => new ChangedLine(isNew, line, at < others.Count ? others[at] : null, isNumbered ? lines.Offset + at + 1 : 0))
            .Where(static line => line.Text != line.Other);
    }

    private static string[] Split(string? text, bool dropsLast) => text?.Split('\n')[..^(dropsLast ? 1 : 0)] ?? [];
}
