namespace Tenet.Failures.Tests;

public sealed class GuideTests
{
    [Fact]
    public void The_table_of_the_guide_has_the_rows_and_columns_of_the_tests()
    {
        string[][] table =
        [
            .. File.ReadLines(Path.Combine(SourceTree.Root, "docs/client-guide.md"))
                .SkipWhile(static line => line != "## What the application sees")
                .SkipWhile(static line => !line.StartsWith('|'))
                .TakeWhile(static line => line.StartsWith('|'))
                .Select(static line => line.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)),
        ];
        IEnumerable<Failure> documented = table[2..].Select(static row => Enum.Parse<Failure>(row[0].Replace(" ", "", StringComparison.Ordinal), ignoreCase: true));
        IEnumerable<Failure> tested = typeof(FailureTests).Assembly.GetTypes()
            .Where(static type => type.IsSubclassOf(typeof(FailureTests)))
            .Select(static type => ((FailureTests)Activator.CreateInstance(type)!).Failure);

        Assert.Equal(Scenario.Subjects.Keys, table[0][1..]);
        Assert.Equal(tested.Distinct().Order(), documented);
        Assert.All(table, row => Assert.Equal(table[0].Length, row.Length));
    }
}
