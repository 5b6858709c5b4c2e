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

    [Fact]
    public void The_chart_shows_the_figures_of_the_tables()
    {
        string page = Document.Text(RatioChart.Page);

        Assert.True(RatioChart.Draw(page) == Document.Text(RatioChart.Image), "the chart is out of date: run ./dev bench chart");
    }

    [Theory]
    [InlineData("| idle, memory | 10 MiB | 12.3 MiB | 1.23 |", "memory of an idle member", "1.23")]
    [InlineData("| a new member gets 60,000 objects: rate | 1,000 MB/s | 2,000 MB/s | 1 MB/s |", "time until a new member has the data", "0.50")]
    [InlineData("| memory of the largest member | 100 MiB → 45 MiB (0.45) | 1 → 1 (1.00) |", "memory at 200 updates a second", "0.45")]
    public void A_new_figure_changes_its_bar(string row, string label, string ratio)
    {
        string name = row[..(row.IndexOf('|', 1) + 1)];
        string page = string.Join('\n', Document.Text(RatioChart.Page).Split('\n').Select(line => line.StartsWith(name, StringComparison.Ordinal) ? row : line));

        string bar = RatioChart.Draw(page).Split($">{label}</text>")[1].Split("</text>")[0];

        Assert.EndsWith($">{ratio}", bar, StringComparison.Ordinal);
    }

    private static string? Write(string page, string arguments)
    {
        BenchOptions? options = BenchOptions.Parse(arguments.Split(' '));
        Assert.NotNull(options);
        return MarkedTables.Replace(page, options.Command(Assert.Single(options.Groups)), "new");
    }
}
