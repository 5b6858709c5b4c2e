using System.Text.Unicode;
using Google.Protobuf;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;

namespace Tenet.Ctl.Undoing;

/// <summary>Shows in a few short lines how two values differ. The lines are safe for a terminal.</summary>
internal static class ValueDifference
{
    private const int LinesMax = 40;
    private const int LettersMax = 160;

    /// <summary>So much of a long line is shown before the place where it differs.</summary>
    private const int LettersBefore = 40;

    /// <summary>Beyond so many pairs of lines, all lines between the first and the last difference count as replaced.</summary>
    private const long PairsMax = 4_000_000;

    /// <param name="key">The key of both values.</param>
    /// <param name="before">The first value; null if the key did not exist.</param>
    /// <param name="after">The second value; null if it does not exist.</param>
    /// <param name="showsSecrets">Whether the data of a Kubernetes Secret is shown.</param>
    public static IEnumerable<string> Lines(ByteString key, ByteString? before, ByteString? after, bool showsSecrets)
    {
        ByteString[] values = [.. new[] { before, after }.OfType<ByteString>()];
        if (!values.All(IsText))
            return [$"binary, {string.Join(" -> ", values.Select(static value => ByteCounts.Format(value.Length)))}"];
        bool allEndLines = values.All(static value => value.Span.EndsWith((byte)'\n'));
        (string[] old, string[] fresh) = (Split(before, allEndLines), Split(after, allEndLines));
        List<Edit> edits = Edits(old, fresh);
        bool isNumbered = values.Length == 2 && Math.Max(old.Length, fresh.Length) > 1;
        IEnumerable<string> lines = Enumerable.Range(0, Math.Min(edits.Count, LinesMax)).Select(at => Text(edits, at, isNumbered));
        return edits.Count > LinesMax ? lines.Append($"... and {edits.Count - LinesMax:N0} more lines") : lines;
    }

    private static bool IsText(ByteString value) => Utf8.IsValid(value.Span) && !value.Span.Contains((byte)0);

    private static string[] Split(ByteString? value, bool dropsLast) => value?.ToStringUtf8().Split('\n')[..^(dropsLast ? 1 : 0)] ?? [];

    /// <summary>The lines that are not in a longest common subsequence.</summary>
    private static List<Edit> Edits(string[] old, string[] fresh)
    {
        int start = old.AsSpan().CommonPrefixLength(fresh);
        int tail = Enumerable.Reverse(old[start..]).Zip(Enumerable.Reverse(fresh[start..])).TakeWhile(static pair => pair.First == pair.Second).Count();
        (old, fresh) = (old[start..^tail], fresh[start..^tail]);
        int[][]? common = (old.Length + 1L) * (fresh.Length + 1) <= PairsMax ? CommonLengths(old, fresh) : null;
        List<Edit> edits = [];
        for (int i = 0, j = 0; i < old.Length || j < fresh.Length;)
        {
            bool hasBoth = i < old.Length && j < fresh.Length;
            if (hasBoth && common is not null && old[i] == fresh[j])
                (i, j) = (i + 1, j + 1);
            else if (hasBoth ? common is null || common[i + 1][j] >= common[i][j + 1] : i < old.Length)
                edits.Add(new Edit('-', start + i + 1, old[i++]));
            else
                edits.Add(new Edit('+', start + j + 1, fresh[j++]));
        }

        return edits;
    }

    /// <summary>For each two places, the length of the longest common subsequence of what follows them.</summary>
    private static int[][] CommonLengths(string[] old, string[] fresh)
    {
        int[][] common = [.. Enumerable.Range(0, old.Length + 1).Select(_ => new int[fresh.Length + 1])];
        for (int i = old.Length - 1; i >= 0; i--)
        {
            for (int j = fresh.Length - 1; j >= 0; j--)
                common[i][j] = old[i] == fresh[j] ? common[i + 1][j + 1] + 1 : Math.Max(common[i + 1][j], common[i][j + 1]);
        }

        return common;
    }

    /// <summary>A long line that replaces another, such as compact JSON, is shown from where the two differ.</summary>
    private static string Text(List<Edit> edits, int at, bool isNumbered)
    {
        Edit edit = edits[at];
        Edit? neighbour = edits.ElementAtOrDefault(edit.Sign == '-' ? at + 1 : at - 1);
        string other = neighbour is not null && neighbour.Sign != edit.Sign ? neighbour.Line : "";
        int start = Math.Max(edit.Line.Length, other.Length) > LettersMax ? Math.Max(0, edit.Line.AsSpan().CommonPrefixLength(other) - LettersBefore) : 0;
        int end = Math.Min(edit.Line.Length, start + LettersMax);
        string text = $"{(start > 0 ? "..." : "")}{PrintedText.Sentence(edit.Line[start..end])}{(end < edit.Line.Length ? "..." : "")}";
        return isNumbered ? $"{edit.Sign} {edit.Number}: {text}" : $"{edit.Sign} {text}";
    }

    private sealed record Edit(char Sign, int Number, string Line);
}
