using System.Text.RegularExpressions;

namespace Tenet.Samples.Tests.Documents;

/// <summary>A reader finds every page from the manual's table of contents.</summary>
public sealed partial class ManualTests
{
    private const string Contents = "docs/README.md";

    /// <summary>The table of contents leaves the pages of these folders to their own lists.</summary>
    private static readonly string[] Indexes = ["docs/adr/README.md", "docs/spec/README.md", "CHANGELOG.md"];

    [Fact]
    public void Every_page_is_in_exactly_one_chapter()
    {
        List<string> listed = [.. Links(Contents, Rows(Contents))];
        listed.AddRange(Indexes.SelectMany(static index => Links(index, Rows(index))));
        IEnumerable<string> pages = Document.All.Where(static page => page.StartsWith("docs/", StringComparison.Ordinal) && page != Contents);

        string[] wrong = [.. pages.Append("packaging/README.md").Where(page => listed.Count(each => each == page) != 1)];

        Assert.True(wrong.Length == 0, $"list each of these in exactly one chapter of {Contents}, or in the index of its folder: {string.Join(", ", wrong)}");
    }

    [Fact]
    public void The_readme_leads_to_each_chapter_of_the_manual()
    {
        string manual = Document.Text(Contents).Split("\n## ").Single(static part => part.StartsWith("Manual\n", StringComparison.Ordinal));

        Assert.Equal(
            manual.Split("\n### ").Skip(1).Select(static chapter => chapter.Split('\n')[0]),
            RowOfChapter().Matches(Document.Text("README.md")).Select(static row => row.Groups[1].Value));
    }

    private static string Rows(string page) => string.Join('\n', Document.Text(page).Split('\n').Where(static line => line is ['|' or '-', ..]));

    private static IEnumerable<string> Links(string page, string text) => LinkToPage().Matches(text)
        .Select(link => Path.GetRelativePath(SourceTree.Root, Path.Combine(SourceTree.Root, Path.GetDirectoryName(page)!, link.Groups[1].Value)));

    [GeneratedRegex(@"\]\(([^)#]+\.md)\)")]
    private static partial Regex LinkToPage();

    [GeneratedRegex(@"(?m)^\| \[([^\]]+)\]\(docs/README\.md#")]
    private static partial Regex RowOfChapter();
}
