using Tenet.Bench;
using Tenet.Bench.Pages;

namespace Tenet.Samples.Tests.Documents;

/// <summary>The tables that <c>./dev bench</c> writes into the manual.</summary>
public sealed class BenchTableTests
{
    private const string Page = """
        before
        <!-- bench: single -->
        first
        <!-- /bench -->
        between
        <!-- bench: cluster --repetitions 1 --rounds 5 -->
        second
        <!-- /bench -->
        after
        """;

    public static TheoryData<string> Pages => [.. MarkedTables.Pages];

    [Theory]
    [InlineData("single", "first")]
    [InlineData("single --directory elsewhere", "first")]
    [InlineData("--rounds 5 cluster --repetitions 1", "second")]
    public void A_run_replaces_its_own_table_and_nothing_else(string arguments, string old) =>
        Assert.Equal(Page.Replace(old, "new", StringComparison.Ordinal), Write(Page, arguments));

    [Theory]
    [InlineData("single --quick")]
    [InlineData("single --seconds 1")]
    [InlineData("single --only put")]
    [InlineData("single --servers tenet")]
    [InlineData("cluster --repetitions 1")]
    public void A_run_with_other_options_replaces_nothing(string arguments) => Assert.Null(Write(Page, arguments));

    [Fact]
    public void A_table_without_an_end_does_not_swallow_the_next_one() =>
        Assert.Throws<InvalidDataException>(static () => Write($"<!-- bench: restart -->\n{Page}", "restart"));

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_command_in_each_marker_writes_its_table(string page)
    {
        string text = Document.Text(page);
        string[] commands = MarkedTables.Commands(text);

        Assert.NotEmpty(commands);
        Assert.Distinct(commands);
        Assert.All(commands, command => Assert.NotNull(Write(text, command)));
    }

    [Fact]
    public void The_performance_page_has_no_table_outside_the_markers()
    {
        string text = Document.Text("docs/performance.md");

        string rest = MarkedTables.Commands(text).Aggregate(text, static (page, command) => Write(page, command)!);

        Assert.DoesNotContain("\n|", rest, StringComparison.Ordinal);
    }

    private static string? Write(string page, string arguments)
    {
        BenchOptions? options = BenchOptions.Parse(arguments.Split(' '));
        Assert.NotNull(options);
        return MarkedTables.Replace(page, options.Command(Assert.Single(options.Groups)), "new");
    }
}
