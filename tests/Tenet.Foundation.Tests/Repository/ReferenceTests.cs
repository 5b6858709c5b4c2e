using System.Text.RegularExpressions;

namespace Tenet.Foundation.Tests.Repository;

/// <summary>What comments and documents refer to exists: pages, sections of the specification, linked files, types.</summary>
public sealed partial class ReferenceTests
{
    private static readonly string[] _generated = [".git", "artifacts", "bin", "obj", "node_modules"];

    private static readonly string[] _texts = [".cs", ".md", ".proto", ".props", ".targets", ".csproj", ".sh", ".yml", ".txt", ""];

    [Fact]
    public void Pages_that_are_named_exist() =>
        AssertNone(Broken(Page(), static (reference, file) => Exists(reference.Groups["path"].Value, file)));

    [Fact]
    public void Sections_that_are_cited_exist()
    {
        Dictionary<string, HashSet<string>> sections = Directory.GetFiles(Path.Combine(SourceTree.Root, "docs", "spec"), "*.md")
            .ToDictionary(
                static page => Path.GetFileName(page),
                static page => Heading().Matches(File.ReadAllText(page)).Select(static found => found.Groups["number"].Value).ToHashSet());
        int cited = 0;
        string broken = Broken(Section(), (reference, _) =>
        {
            if (!sections.TryGetValue(reference.Groups["page"].Value, out HashSet<string>? known))
                return true;
            cited++;
            return Number().Matches(reference.Groups["sections"].Value).All(number => known.Contains(number.Value));
        });
        AssertNone(broken);
        Assert.True(cited > 100, $"only {cited} citations of sections were recognised");
    }

    [Fact]
    public void Files_and_headings_that_documents_link_to_exist() =>
        AssertNone(Broken(Link(), static (reference, file) => LeadsSomewhere(reference.Groups["path"].Value, reference.Groups["heading"].Value, file), ".md"));

    [Fact]
    public void Types_that_documents_name_exist()
    {
        HashSet<string> known = [];
        foreach (string file in Files(SourceTree.Root).Where(static file => Path.GetExtension(file) is ".cs" or ".proto"))
            known.UnionWith(Word().Matches(File.ReadAllText(file)).Select(static word => word.Value));
        AssertNone(Broken(Type(), (reference, _) => known.Contains(reference.Groups["name"].Value), ".md"));
    }

    private static void AssertNone(string broken) => Assert.True(broken.Length == 0, $"these do not exist:\n{broken}");

    /// <summary>A page is named from the root of the repository or from where the text is.</summary>
    private static bool Exists(string path, string file) =>
        Path.Exists(Path.Combine(SourceTree.Root, path)) || Path.Exists(Path.Combine(Path.GetDirectoryName(file)!, path));

    private static bool LeadsSomewhere(string path, string heading, string file)
    {
        string target = path.Length == 0 ? file : Path.Combine(Path.GetDirectoryName(file)!, path);
        if (heading.Length == 0 || !Path.Exists(target))
            return Path.Exists(target);
        return File.ReadLines(target).Any(line => line.StartsWith('#') && Anchor(line.TrimStart('#').Trim()) == heading);
    }

    /// <summary>How a heading is named in links: small letters and digits, with hyphens for blanks.</summary>
    private static string Anchor(string heading) =>
        string.Concat(heading.ToLowerInvariant().Where(static letter => char.IsLetterOrDigit(letter) || letter is ' ' or '-' or '_')).Replace(' ', '-');

    private static string Broken(Regex references, Func<Match, string, bool> holds, params string[] extensions)
    {
        List<string> broken = [];
        string[] read = extensions.Length > 0 ? extensions : _texts;
        foreach (string file in Files(SourceTree.Root).Where(file => read.Contains(Path.GetExtension(file))))
        {
            int number = 0;
            foreach (string line in File.ReadLines(file))
            {
                number++;
                // Few lines of code refer to anything; the others are not worth a regular expression.
                if (!file.EndsWith(".md", StringComparison.Ordinal) && !line.Contains(".md", StringComparison.Ordinal))
                    continue;
                string place = $"{Path.GetRelativePath(SourceTree.Root, file)}:{number}";
                broken.AddRange(references.Matches(line).Where(reference => !holds(reference, file)).Select(reference => $"{place}: {reference.Value}"));
            }
        }

        return string.Join('\n', broken);
    }

    internal static IEnumerable<string> Files(string directory) =>
        Directory.EnumerateFiles(directory).Concat(
            Directory.EnumerateDirectories(directory).Where(HoldsSources).SelectMany(Files));

    /// <summary><c>./dev run</c> keeps its data directory in the checkout, and its member locks the files.</summary>
    private static bool HoldsSources(string directory) => !_generated.Contains(Path.GetFileName(directory)) && Path.GetExtension(directory) != ".etcd";

    [GeneratedRegex(@"(?<![\w/.*<>{}[-])(?<path>[\w.-]+(/[\w.-]+)*\.md)\b")]
    private static partial Regex Page();

    [GeneratedRegex(@"\b(?<page>[\w-]+\.md)[`)]*(,| part) (parts? )?(?<sections>\d+(\.\d+)*((, | and | to )\d+(\.\d+)*)*)")]
    private static partial Regex Section();

    [GeneratedRegex(@"^#+ (?<number>\d+(\.\d+)*)", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"\d+(\.\d+)*")]
    private static partial Regex Number();

    [GeneratedRegex(@"`(\w+/)*(?<name>[A-Z]+[a-z]+[A-Z]\w+)(\.[A-Z]\w+)*[`<(]")]
    private static partial Regex Type();

    [GeneratedRegex(@"\b[A-Z]+[a-z]+[A-Z]\w+")]
    private static partial Regex Word();

    [GeneratedRegex(@"\]\((?!\w+:)(?<path>[^)#\s]*)(#(?<heading>[^)\s]+))?\)")]
    private static partial Regex Link();
}
