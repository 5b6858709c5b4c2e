using System.Text.RegularExpressions;

namespace Tenet.Ctl.Tests.Overview;

/// <summary>The rules, the manual and the alerts agree.</summary>
public sealed class FindingsPageTests
{
    private static readonly string Page = Read("docs/operations/status.md");

    private static readonly string Rules = string.Concat(((string[])["src", "apps/tenet"])
        .SelectMany(static folder => Directory.EnumerateFiles(Path.Combine(SourceTree.Root, folder), "*.cs", SearchOption.AllDirectories))
        .Select(File.ReadAllText).Where(static code => code.Contains("Finding.Of(", StringComparison.Ordinal)));

    /// <summary>Each with its reason.</summary>
    private static readonly Dictionary<string, string> AlertsWithoutFinding = new() { ["TenetMemberUnwell"] = "it reports the findings themselves" };

    private static string Rows => string.Join('\n', All(Page[Page.IndexOf("## Findings", StringComparison.Ordinal)..], @"(?m)^(\| `.*)$"));

    [Fact]
    public void Every_code_has_a_row_and_every_row_a_rule() => Assert.Equal(All(Rules, @"Finding\.Of\(\s*""([a-z-]+)"""), All(Rows, @"(?m)^\| `([a-z-]+)` \|"));

    [Fact]
    public void Every_shipped_alert_has_a_finding_or_a_reason() =>
        Assert.Equal(All(Read("packaging/monitoring/alerts.yaml"), @"alert: (\w+)").Except(AlertsWithoutFinding.Keys), All(Rows, @"\b(Tenet[A-Z]\w+)"));

    [Fact]
    public async Task Every_command_and_flag_in_a_remedy_exists()
    {
        foreach (string command in All(Rules, "`tenetctl ([^`]+)`"))
        {
            string path = Regex.Match(command, "^[a-z]+( [a-z]+)?").Value;
            string help = (await Tool.RunAsync([.. path.Split(' '), "--help"])).Out;
            Assert.All(Regex.Matches(command, "--[a-z-]+").Select(static flag => flag.Value).Append($"tenetctl {path}"), words => Assert.Contains(words, help, StringComparison.Ordinal));
        }

        Assert.Empty(All(Rules, "`(--[a-z-]+)").Except(All(Read("docs/reference/tenet.md") + Read("docs/reference/tenetctl.md"), "(--[a-z-]+)")));
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(SourceTree.Root, path));

    private static string[] All(string text, string pattern)
    {
        string[] found = [.. Regex.Matches(text, pattern).Select(static match => match.Groups[1].Value).Distinct().Order(StringComparer.Ordinal)];
        Assert.NotEmpty(found);
        return found;
    }
}
