using System.Text.RegularExpressions;

namespace Tenet.Samples.Tests.Documents;

/// <summary>A reader finds every page from the manual's table of contents.</summary>
public sealed partial class ManualTests
{
    private const string Contents = "docs/README.md";

    /// <summary>The table of contents leaves the pages of these folders to their own lists.</summary>
    private static readonly string[] Indexes = ["docs/adr/README.md", "docs/reference/README.md", "docs/spec/README.md"];

    [Fact]
    public void Every_page_is_in_exactly_one_chapter()
    {
        List<string> listed = [.. Chapters().SelectMany(static chapter => Links(Contents, chapter))];
        listed.AddRange(Indexes.SelectMany(static index => Links(index, Document.Text(index))));
        IEnumerable<string> pages = Document.All.Where(static page => page.StartsWith("docs/", StringComparison.Ordinal) && page != Contents);

        string[] wrong = [.. pages.Append("packaging/README.md").Where(page => listed.Count(each => each == page) != 1)];

        Assert.True(wrong.Length == 0, $"list each of these in exactly one chapter of {Contents}, or in the index of its folder: {string.Join(", ", wrong)}");
    }

    [Fact]
    public void The_readme_has_the_same_chapters_and_pages_in_the_same_order()
    {
        string section = Document.Text("README.md").Split("\n## ").Single(static each => each.StartsWith("Pages\n", StringComparison.Ordinal));
        IEnumerable<string> rows = section.Split('\n').Where(static line => line.StartsWith('|')).Skip(2);

        Assert.Equal(
            Chapters().SelectMany(static chapter => Links(Contents, chapter).Prepend(chapter.Split('\n')[0])),
            rows.SelectMany(static row => Links("README.md", row).Prepend(row.Split('|')[1].Trim())));
    }

    private static string[] Chapters() => Document.Text(Contents).Split("\n## ")[1..];

    private static IEnumerable<string> Links(string page, string text) => LinkToPage().Matches(text)
        .Select(link => Path.GetRelativePath(SourceTree.Root, Path.Combine(SourceTree.Root, Path.GetDirectoryName(page)!, link.Groups[1].Value)));

    [GeneratedRegex(@"\]\(([^)#]+\.md)\)")]
    private static partial Regex LinkToPage();
}
