using System.Text;
using System.Text.RegularExpressions;

namespace Tenet.Reference.Tests;

/// <summary>A page of docs/reference, in Markdown.</summary>
internal sealed class Page(string title)
{
    private readonly StringBuilder _text = new($"# {title}\n\n<!-- Generated from the programs. Change them, and run ./dev reference. -->\n");

    /// <summary>Keeps a text of the programs from being read as HTML or as the end of a cell.</summary>
    public static string Plain(string text) => Regex.Replace(text.Trim(), @"\s*\n\s*", " ").Replace("<", "&lt;").Replace("|", "\\|").Replace("*", "\\*");

    public static string Code(string text) => text.Length == 0 ? "" : $"`{text.Replace("|", "\\|")}`";

    public Page Add(string paragraph)
    {
        if (paragraph.Length > 0)
            _text.Append('\n').Append(paragraph).Append('\n');
        return this;
    }

    public Page Table(string[] columns, IEnumerable<string[]> rows)
    {
        string[] lines = [.. rows.Select(Line)];
        return lines.Length == 0 ? this : Add(string.Join('\n', [Line(columns), $"|{string.Concat(columns.Select(static _ => "---|"))}", .. lines]));

        static string Line(string[] cells) => $"| {string.Join(" | ", cells)} |";
    }

    public void AssertIsStoredAs(string name) => AssertIsStored($"docs/reference/{name}.md", _text.ToString());

    /// <summary>Fails unless the file has this text. <c>./dev reference</c> writes it first.</summary>
    public static void AssertIsStored(string path, string text)
    {
        string file = Path.Combine(SourceTree.Root, path);
        if (Environment.GetEnvironmentVariable("TENET_WRITE_REFERENCE") == "1")
            File.WriteAllText(file, text);
        string stored = File.ReadAllText(file);
        string? lacking = text.Split('\n').Except(stored.Split('\n')).FirstOrDefault();
        Assert.True(stored == text, $"{path} is out of date; run ./dev reference. It lacks: {lacking}");
    }
}
