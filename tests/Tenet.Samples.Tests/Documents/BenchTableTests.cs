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

    private static string Tables => Document.Text(MarkedTables.Page);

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

    [Fact]
    public void The_command_in_each_marker_writes_its_table()
    {
        string[] commands = MarkedTables.Commands(Tables);

        Assert.NotEmpty(commands);
        Assert.Distinct(commands);
        Assert.All(commands, static command => Assert.NotNull(Write(Tables, command)));
    }

    [Fact]
    public void The_page_has_no_table_outside_the_markers()
    {
        string rest = MarkedTables.Commands(Tables).Aggregate(Tables, static (page, command) => Write(page, command)!);

        Assert.DoesNotContain("\n|", rest, StringComparison.Ordinal);
    }

    [Fact]
    public void No_other_page_has_a_table_of_its_own() => Assert.Equal(
        [(Headline.Readme, Headline.Marker), (Headline.Page, Headline.Marker)],
        Document.All.Where(static page => page != MarkedTables.Page).SelectMany(static page => MarkedTables.Commands(Document.Text(page)).Select(command => (page, command))));

    [Fact]
    public void No_table_has_a_mark_or_another_commit() => Assert.DoesNotMatch(@"(?m)^\|.*(\bwanted \||\b(met|missed) \||[ |][0-9a-f]{8} \|)", Tables);

    [Fact]
    public void The_chart_and_the_headlines_show_the_figures_of_the_tables()
    {
        const string Remedy = "is out of date: run ./dev bench chart";
        Headline headline = new(Tables);

        Assert.True(RatioChart.Draw(headline.Costs) == Document.Text(RatioChart.Image), $"the chart {Remedy}");
        Assert.All([Headline.Page, Headline.Readme], page => Assert.True(headline.Into(page, Document.Text(page)) == Document.Text(page), $"{page} {Remedy}"));
    }

    [Theory]
    [InlineData("| idle, memory | 10 MiB | 12.3 MiB | 1.23 |", "memory of an idle member", "10 MiB | 12.3 MiB", "1.23")]
    [InlineData("| memory of the largest member | 1,000 MiB → 450 MiB (0.45) | 1 → 1 (1.00) |", "memory at 200 updates a second", "1,000 MiB | 450 MiB", "0.45")]
    public void A_new_figure_changes_its_bar_and_its_row(string row, string label, string values, string ratio)
    {
        string name = row[..(row.IndexOf('|', 1) + 1)];

        Headline headline = new(string.Join('\n', Tables.Split('\n').Select(line => line.StartsWith(name, StringComparison.Ordinal) ? row : line)));

        Assert.EndsWith($">{ratio}", RatioChart.Draw(headline.Costs).Split($">{label}</text>")[1].Split("</text>")[0], StringComparison.Ordinal);
        Assert.Contains($"| {label} | {values} | {ratio} |", headline.Into(Headline.Readme, Document.Text(Headline.Readme)), StringComparison.Ordinal);
    }

    [Fact]
    public void The_headline_names_the_commit_of_a_table_that_was_run_alone()
    {
        string footprint = MarkedTables.TextOf(Tables, "footprint");

        Headline headline = new(Tables.Replace(footprint, footprint.Replace("at commit ", "at commit abc", StringComparison.Ordinal), StringComparison.Ordinal));

        Assert.Contains("; and at commit abc", headline.Into(Headline.Readme, Document.Text(Headline.Readme)), StringComparison.Ordinal);
    }

    private static string? Write(string page, string arguments)
    {
        BenchOptions? options = BenchOptions.Parse(arguments.Split(' '));
        Assert.NotNull(options);
        return MarkedTables.Replace(page, options.Command(Assert.Single(options.Groups)), "new");
    }
}
