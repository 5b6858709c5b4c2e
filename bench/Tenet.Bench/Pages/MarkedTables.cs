using System.Text.RegularExpressions;

namespace Tenet.Bench.Pages;

/// <summary>The tables of a page that benchmarks write. Each stands between two markers, and the first marker has the command that writes it.</summary>
internal static partial class MarkedTables
{
    /// <summary>The page that has the tables of all benchmarks.</summary>
    public const string Page = "docs/reference/benchmarks.md";

    private const string End = "<!-- /bench -->";

    public static string[] Commands(string page) => [.. Begin().Matches(page).Select(static marker => marker.Groups[1].Value)];

    public static string TextOf(string page, string command) => page.Split($"<!-- bench: {command} -->")[1].Split(End)[0];

    /// <summary>Returns the page with new text for the table of exactly this command, or null if it has no such table.</summary>
    public static string? Replace(string page, string command, string text)
    {
        if (Begin().Matches(page).FirstOrDefault(marker => marker.Groups[1].Value == command) is not { } begin)
            return null;
        int from = begin.Index + begin.Length;
        int next = begin.NextMatch() is { Success: true } following ? following.Index : page.Length;
        int to = page.IndexOf(End, from, next - from, StringComparison.Ordinal);
        if (to < 0)
            throw new InvalidDataException($"the table of \"{command}\" has no end; add the line {End}");
        return $"{page[..from]}\n{text.Trim()}\n{page[to..]}";
    }

    [GeneratedRegex("<!-- bench: (.+?) -->")]
    private static partial Regex Begin();
}
