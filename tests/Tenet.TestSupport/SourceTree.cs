namespace Tenet.TestSupport;

/// <summary>Where the repository is that these tests were built from.</summary>
internal static class SourceTree
{
    /// <summary>The commit from which the tests upgrade.</summary>
    public const string LastRelease = "30b380df";

    public static string Root { get; } = Find();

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
