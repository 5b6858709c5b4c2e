using Microsoft.CodeAnalysis;

namespace Tenet.Samples.Tests.Documents;

/// <summary>The code in the repository's documents, and what it is compiled with.</summary>
internal static class Document
{
    private const string Fence = "```";

    public static MetadataReference[] Libraries { get; } =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(static path => MetadataReference.CreateFromFile(path))];

    public static IEnumerable<string> All => ["README.md", .. In("apps"), .. In("docs"), .. In("packaging"), .. In("src")];

    public static string Text(string document) => File.ReadAllText(Path.Combine(SourceTree.Root, document));

    /// <summary>Returns the blocks that are marked with this language.</summary>
    public static string[] Blocks(string document, string language) =>
    [
        .. Blocks(File.ReadAllLines(Path.Combine(SourceTree.Root, document))).Where(block => block.Language == language).Select(static block => block.Text),
    ];

    /// <summary>Returns the blocks below a heading, in their order.</summary>
    public static IEnumerable<(string Language, string Text)> Below(string document, string heading)
    {
        string[] lines = File.ReadAllLines(Path.Combine(SourceTree.Root, document));
        int from = Array.IndexOf(lines, $"## {heading}");
        int to = Array.FindIndex(lines, from + 1, static line => line.StartsWith("## ", StringComparison.Ordinal));
        return Blocks(to < 0 ? lines[from..] : lines[from..to]);
    }

    private static IEnumerable<string> In(string folder) =>
        Directory.EnumerateFiles(Path.Combine(SourceTree.Root, folder), "*.md", SearchOption.AllDirectories).Select(static path => Path.GetRelativePath(SourceTree.Root, path));

    private static IEnumerable<(string Language, string Text)> Blocks(string[] lines)
    {
        for (int begin = Next(0); begin >= 0; begin = Next(begin + 1))
        {
            int end = Array.IndexOf(lines, Fence, begin + 1);
            yield return (lines[begin][Fence.Length..], string.Join('\n', lines[(begin + 1)..end]));
            begin = end;
        }

        int Next(int from) => Array.FindIndex(lines, from, static line => line.StartsWith(Fence, StringComparison.Ordinal));
    }
}
