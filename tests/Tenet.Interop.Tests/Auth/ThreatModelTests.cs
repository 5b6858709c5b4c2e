using System.Text.RegularExpressions;

namespace Tenet.Interop.Tests.Auth;

public sealed partial class ThreatModelTests
{
    [Fact]
    public void Every_promise_names_tests_that_exist()
    {
        string[] promises =
        [
            .. from table in File.ReadAllText(Path.Combine(SourceTree.Root, "docs/threat-model.md")).Split("\n\n")
               where table.StartsWith("| promise |", StringComparison.Ordinal)
               from row in table.Split('\n').Skip(2)
               select row,
        ];
        Assert.NotEmpty(promises);
        Assert.All(promises, static promise => Assert.Matches(TestName(), promise));
        Assert.All(TestName().Matches(string.Concat(promises)), static name => Assert.True(SourceTree.HasTest(name.Groups[1].Value), $"there is no test {name}"));
    }

    [GeneratedRegex(@"`(\w+Tests\.\w+)`")]
    private static partial Regex TestName();
}
