namespace Tenet.TestSupport;

/// <summary>Where the repository is that these tests were built from.</summary>
internal static class SourceTree
{
    private static readonly Lazy<ILookup<string, string>> TestFiles = new(static () =>
        Directory.EnumerateFiles(Path.Combine(Root!, "tests"), "*.cs", SearchOption.AllDirectories).ToLookup(static path => Path.GetFileName(path).Split('.')[0]));

    public static string Root { get; } = Find();

    /// <summary>The commit from which the tests upgrade: the newest in the list of releases.</summary>
    public static string LastRelease => File.ReadLines(Path.Combine(Root, "eng/releases.txt")).Last(static line => line is [not '#', ..]);

    /// <summary>True if a test with this name, as <c>Class.Method</c>, exists in any project.</summary>
    public static bool HasTest(string name) => name.Split('.') is [var type, var method] && TestFiles.Value[type].SelectMany(File.ReadLines)
        .Any(line => line.StartsWith("    public ", StringComparison.Ordinal) && line.Contains($" {method}(", StringComparison.Ordinal));

    private static string Find()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Tenet.slnx")))
                return at.FullName;
        }

        throw new DirectoryNotFoundException($"no repository above {AppContext.BaseDirectory}");
    }
}
