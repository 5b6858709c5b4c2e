using System.Text.RegularExpressions;

namespace Tenet.Foundation.Tests;

/// <summary>Rules for the tests of all projects.</summary>
public sealed partial class SuiteTests
{
    /// <summary>Such a test counts as passed where it did not run. It must skip through its attribute, which the gate can see.</summary>
    [Fact]
    public void No_test_begins_by_returning_if_something_is_missing()
    {
        string[] files = Directory.GetFiles(Path.Combine(SourceTree.Root, "tests"), "*Tests.cs", SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        Assert.Empty(files.SelectMany(static file => EarlyReturn().Matches(File.ReadAllText(file)).Select(found => $"{Path.GetFileName(file)}: {found.Groups["test"]}")));
    }

    [Fact]
    public void An_early_return_is_recognised() =>
        Assert.Matches(EarlyReturn(), "    [Fact]\n    public void It_works()\n    {\n        if (Browser.Program is null)\n            return;\n");

    // The names of tests have underscores, those of helpers have none.
    [GeneratedRegex(@"^ +public (async )?(void|Task) (?<test>\w+_\w+)\(.*\)\n +\{\n +if \(.*\)\n +return\b", RegexOptions.Multiline)]
    private static partial Regex EarlyReturn();
}
