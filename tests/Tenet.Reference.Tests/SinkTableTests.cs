using System.Reflection;
using System.Text.RegularExpressions;
using Tenet.Foundation.Guests;

namespace Tenet.Reference.Tests;

public sealed class SinkTableTests
{
    private static readonly string[] Troubles = ["hangs", "fails", "fills"];

    private static IEnumerable<string> Names =>
        typeof(Sink).GetProperties(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static).Select(static property => ((Sink)property.GetValue(null)!).Name);

    [Fact]
    public void Each_sink_has_a_row_in_which_it_hangs_fails_and_fills()
    {
        IEnumerable<string> rows = Regex.Matches(Read("tests/sinks/table.py"), """^@row\("(\w+)", "(\w+)"\)""", RegexOptions.Multiline)
            .Select(static row => $"{row.Groups[1]} {row.Groups[2]}");
        Assert.Contains("log", Names);
        Assert.Empty(Names.SelectMany(static name => Troubles.Select(trouble => $"{name} {trouble}")).Except(rows));
    }

    [Fact]
    public void The_manual_says_of_each_sink_what_is_lost() => Assert.All(Names, static name => Assert.Contains($"\n| `{name}` |", Read("docs/operations/sinks.md")));

    private static string Read(string path) => File.ReadAllText(Path.Combine(SourceTree.Root, path));
}
