namespace Tenet.Undo.Values;

/// <summary>A place where two sequences differ: items of the first are replaced by items of the second. One count may be 0.</summary>
internal readonly record struct Hunk(int OldStart, int OldCount, int NewStart, int NewCount)
{
    public int OldEnd => OldStart + OldCount;

    public int NewEnd => NewStart + NewCount;
}

/// <summary>Finds where two sequences differ, by Myers' search for the fewest edits.</summary>
internal static class Alignment
{
    // These bound memory and time. Beyond them, all between the first and the last difference is one hunk.
    private const int EditsMax = 2_000;
    private const long MatchesMax = 20_000_000;

    /// <summary>The hunks in their order. All outside them is equal.</summary>
    public static List<Hunk> Hunks<T>(ReadOnlySpan<T> old, ReadOnlySpan<T> fresh)
        where T : IEquatable<T>
    {
        int start = old.CommonPrefixLength(fresh);
        int tail = 0;
        while (start + tail < Math.Min(old.Length, fresh.Length) && old[^(tail + 1)].Equals(fresh[^(tail + 1)]))
            tail++;
        Hunk all = new(start, old.Length - start - tail, start, fresh.Length - start - tail);
        if (all is { OldCount: 0, NewCount: 0 })
            return [];
        if (all.OldCount == 0 || all.NewCount == 0)
            return [all];
        return Search(old[start..^tail], fresh[start..^tail]) is { } rows ? TraceBack(rows, all) : [all];
    }

    /// <summary>For each number of edits, and each number of deletions among them: how many old items they get past.</summary>
    private static List<int[]>? Search<T>(ReadOnlySpan<T> old, ReadOnlySpan<T> fresh)
    {
        List<int[]> rows = [[0]];
        long matches = 0;
        for (int edits = 1; edits <= EditsMax; edits++)
        {
            (int[] last, int[] row) = (rows[^1], new int[edits + 1]);
            rows.Add(row);
            for (int deletions = 0; deletions <= edits; deletions++)
            {
                int x = Inserts(last, deletions) ? last[deletions] : last[deletions - 1] + 1;
                int y = x + edits - (2 * deletions);
                int equal = x < old.Length && y < fresh.Length ? old[x..].CommonPrefixLength(fresh[y..]) : 0;
                row[deletions] = x + equal;
                if (x + equal == old.Length && y + equal == fresh.Length)
                    return rows;
                matches += equal;
                if (matches > MatchesMax)
                    return null;
            }
        }

        return null;
    }

    /// <summary>Whether the edit after a row gets further as an insertion than as a deletion.</summary>
    private static bool Inserts(int[] row, int deletions) => deletions == 0 || (deletions < row.Length && row[deletions - 1] < row[deletions]);

    private static List<Hunk> TraceBack(List<int[]> rows, Hunk all)
    {
        List<Hunk> hunks = [];
        int deletions = (rows.Count - 1 + all.OldCount - all.NewCount) / 2;
        for (int edits = rows.Count - 2; edits >= 0; edits--)
        {
            int deleted = Inserts(rows[edits], deletions) ? 0 : 1;
            deletions -= deleted;
            int x = all.OldStart + rows[edits][deletions];
            Hunk edit = new(x, deleted, x + edits - (2 * deletions), 1 - deleted);
            if (hunks is [.., Hunk next] && next.OldStart == edit.OldEnd)
                hunks[^1] = edit with { OldCount = edit.OldCount + next.OldCount, NewCount = edit.NewCount + next.NewCount };
            else
                hunks.Add(edit);
        }

        hunks.Reverse();
        return hunks;
    }
}
