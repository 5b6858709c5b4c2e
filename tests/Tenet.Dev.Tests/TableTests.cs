using System.Text.RegularExpressions;
using Microsoft.VisualStudio.TestPlatform.Common.Filtering;

namespace Tenet.Dev.Tests;

/// <summary>The table of jobs, tests/jobs.sh, against the tests that were compiled.</summary>
public sealed class TableTests
{
    private static readonly Lazy<Task<Job[]>> Table = new(static async () => [.. (await Shell.RunAsync(SourceTree.Root, "./dev jobs")).Succeeded().Split('\n').Select(Job.Parse)]);

    public static TheoryData<string> Projects => [.. Directory.GetDirectories(Path.Combine(SourceTree.Root, "tests"), "*.Tests").Select(static folder => Path.GetFileName(folder))];

    [LinuxTheory]
    [MemberData(nameof(Projects))]
    public async Task Every_test_belongs_to_exactly_one_job(string project)
    {
        CompiledTest[] tests = CompiledTest.Of(project);
        Assert.NotEmpty(tests);
        string[] faults = [.. Faults([.. (await Table.Value).Where(job => $"Tenet.{job.Project}.Tests" == project)], tests)];
        Assert.True(faults.Length == 0, $"Mend tests/jobs.sh:\n{string.Join('\n', faults)}");
    }

    [Fact]
    public void A_test_without_a_job_or_with_two_and_a_name_without_a_test_are_found()
    {
        Job[] jobs = [With("all", "Run!=Long"), With("some", "Run!=Long&(FullyQualifiedName~Twice|FullyQualifiedName~Gone)"), With("none", "Run=Long&FullyQualifiedName!~A.")];
        Assert.Equal(
            ["A.Twice is in 2 jobs: all some", "A.Slow is in 0 jobs: ", "some names Gone, and has no such test", "none has no test"],
            Faults(jobs, [new("A.Once", []), new("A.Twice", []), new("A.Slow", ["Long"])]));

        static Job With(string name, string filter) => Job.Parse($"{name}\tgate\tarea\t1\t-\tA\t{filter}\t\t");
    }

    /// <summary>A path that is misspelt or has moved would let a job keep its pass after an edit.</summary>
    [LinuxFact]
    public async Task What_a_job_or_its_area_names_exists() => Assert.Empty(
        from job in await Table.Value
        from path in job.Reads.Concat(job.AreaPaths)
        where !path.Contains('*') && !Path.Exists(Path.Combine(SourceTree.Root, path))
        select $"{job.Name} names {path}");

    /// <summary>A change to a project in no area would ask for nearly all long jobs.</summary>
    [LinuxFact]
    public async Task Every_project_of_the_product_is_in_an_area()
    {
        string[] paths = [.. (await Table.Value).SelectMany(static job => job.AreaPaths)];

        Assert.Empty(Directory.GetDirectories(Path.Combine(SourceTree.Root, "src"), "Tenet.*").Select(static folder => $"src/{Path.GetFileName(folder)}").Append("apps").Except(paths));
    }

    private static IEnumerable<string> Faults(Job[] jobs, CompiledTest[] tests)
    {
        foreach (CompiledTest test in tests)
        {
            string[] owners = [.. jobs.Where(job => test.IsIn(job.Filter)).Select(static job => job.Name)];
            if (owners.Length != 1)
                yield return $"{test.Name} is in {owners.Length} jobs: {string.Join(' ', owners)}";
        }

        foreach (Job job in jobs)
        {
            string[] names = [.. tests.Where(test => test.IsIn(job.Filter)).Select(static test => test.Name)];
            if (names.Length == 0)
                yield return $"{job.Name} has no test";
            foreach (Match part in Regex.Matches(job.Filter.FilterString, @"(?<=Name~)[\w.]+"))
            {
                if (!names.Any(name => name.Contains(part.Value, StringComparison.OrdinalIgnoreCase)))
                    yield return $"{job.Name} names {part}, and has no such test";
            }
        }
    }

    private sealed record Job(string Name, string Project, FilterExpressionWrapper Filter, string[] AreaPaths, string[] Reads)
    {
        public static Job Parse(string line)
        {
            string[] cells = line.Split('\t');
            return new(cells[0], cells[5], new(cells[6]), cells[7].Split(' '), cells[8].Split(' '));
        }
    }
}
