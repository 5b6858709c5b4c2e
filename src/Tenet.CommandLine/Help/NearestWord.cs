namespace Tenet.CommandLine;

/// <summary>Decides whether a misspelt word may mean another one.</summary>
internal static class NearestWord
{
    private const int ChangesMax = 2;

    /// <summary>What other tools call the same thing.</summary>
    private static readonly string[][] s_synonyms = [["del", "delete", "remove", "rm", "rmdir"], ["ls", "list", "dir", "keys"], ["put", "set"], ["rollback", "undo", "revert"]];

    public static bool IsSynonym(string word, string other) => Array.Exists(s_synonyms, words => words.Contains(word, StringComparer.OrdinalIgnoreCase) && words.Contains(other));

    /// <summary>
    /// True if the word is the start of the other one, or if at most two letters are inserted, removed or replaced (ignoring case), and not all of them.
    /// </summary>
    public static bool IsNear(string word, string other) =>
        other.StartsWith(word, StringComparison.OrdinalIgnoreCase) || Changes(word, other) <= Math.Min(ChangesMax, Math.Max(word.Length, other.Length) - 1);

    private static int Changes(string from, string to)
    {
        int[] costs = [.. Enumerable.Range(0, to.Length + 1)];
        for (int i = 1; i <= from.Length; i++)
        {
            int diagonal = costs[0];
            costs[0] = i;
            for (int j = 1; j <= to.Length; j++)
            {
                int replaced = diagonal + (char.ToLowerInvariant(from[i - 1]) == char.ToLowerInvariant(to[j - 1]) ? 0 : 1);
                diagonal = costs[j];
                costs[j] = Math.Min(replaced, Math.Min(costs[j], costs[j - 1]) + 1);
            }
        }

        return costs[to.Length];
    }
}
