using System.Text.RegularExpressions;
using Tenet.Samples.Tests.Documents;

namespace Tenet.Samples.Tests.Packages;

/// <summary>Programs outside the repository that have nothing but the packages.</summary>
[Trait("Run", "Long")]
public sealed class PackageTests(PackageFeed feed) : IClassFixture<PackageFeed>
{
    private const string Printed = "\n// It prints:\n";

    [Theory]
    [InlineData("AppHost")]
    [InlineData("Locks")]
    [InlineData("Member")]
    [InlineData("Orleans")]
    [InlineData("TwoClusters")]
    public async Task A_program_builds_without_a_warning_and_works(string name)
    {
        string[] parts = File.ReadAllText(Path.Combine(SourceTree.Root, "tests/Tenet.Samples.Tests/Programs", $"{name}.cs")).Split(Printed);
        string output = await feed.RunProgramAsync(name, parts[0], [.. feed.Clusters]);
        Assert.EndsWith(parts[1].Replace("// ", "", StringComparison.Ordinal).Trim(), output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Locks")]
    [InlineData("Member")]
    [InlineData("Orleans")]
    [InlineData("TwoClusters")]
    public async Task A_program_of_the_last_release_works_with_these_packages_compiled_again_and_as_it_was_compiled(string name)
    {
        string released = await Command.RunAsync(SourceTree.Root, Path.Combine(SourceTree.Root, "eng/get-released.sh"), SourceTree.LastRelease);
        string[] parts = File.ReadAllText($"{released}/programs/{name}.cs").Split(Printed);
        string expected = parts[1].Replace("// ", "", StringComparison.Ordinal).Trim();
        string program = $"Released{name}";

        // The released packages stay out of the feed, where other programs ask for the newest version.
        string oldSource = $"#:property RestoreAdditionalProjectSources={released}/packages\n{AtVersion(parts[0], PackageFeed.VersionIn($"{released}/packages"))}";
        await feed.BuildAsync(program, oldSource, "-o", $"old/{name}");
        await feed.BuildAsync(program, AtVersion(parts[0], feed.Version), "-o", $"new/{name}");
        Assert.DoesNotContain(feed.Version, await feed.RunAsync("cat", $"old/{name}/{program}.deps.json"));
        Assert.Contains(feed.Version, await feed.RunAsync("cat", $"new/{name}/{program}.deps.json"));
        Assert.EndsWith(expected, await feed.RunAsync("dotnet", [$"new/{name}/{program}.dll", .. feed.Clusters]), StringComparison.Ordinal);

        await feed.RunAsync("cp", $"old/{name}/{program}.dll", $"new/{name}");
        Assert.EndsWith(expected, await feed.RunAsync("dotnet", [$"new/{name}/{program}.dll", .. feed.Clusters]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_example_runs_as_it_is_printed() =>
        Assert.Equal("greeting = hello\nPut greeting = hello", await feed.RunProgramAsync("first", With("Tenet.Hosting", Document.Blocks("README.md", "csharp")[0])));

    [Theory]
    [InlineData("Tenet.Client")]
    [InlineData("Tenet.DistributedLock")]
    [InlineData("Tenet.Extensions.Configuration")]
    [InlineData("Tenet.Extensions.Hosting")]
    [InlineData("Tenet.Orleans")]
    [InlineData("Tenet.Proxy")]
    public Task The_readme_of_a_package_compiles_with_that_package_alone(string package) =>
        feed.BuildAsync("readme", With(package, $"return;\n{Snippets.Source(Document.Blocks($"src/{package}/README.md", "csharp"))}"));

    [Fact]
    public Task The_readme_for_Aspire_compiles_in_an_app_host() => feed.BuildAsync("aspire", With("Tenet.Aspire.Hosting", $$"""
        #:sdk Aspire.AppHost.Sdk@13.6.5
        #:property NoWarn=ASPIRE010;NU1603
        {{Document.Blocks("src/Tenet.Aspire.Hosting/README.md", "csharp").Single()}}
        namespace Projects { sealed class Shop : IProjectMetadata { public string ProjectPath => "shop"; } }
        """));

    [Theory]
    [InlineData("Settings that follow keys")]
    [InlineData("A lock, and writes that only its holder can make")]
    [InlineData("A service that works in one process at a time")]
    [InlineData("A queue")]
    [InlineData("Find instances of a service")]
    public async Task A_recipe_runs_as_the_page_says(string recipe)
    {
        (string Language, string Text)[] blocks = [.. Document.Below("docs/recipes.md", recipe)];
        string program = blocks[0].Text.Replace("127.0.0.1:2379", feed.Clusters[0].Replace("http://", "", StringComparison.Ordinal), StringComparison.Ordinal);
        string[] lines = (await feed.RunProgramAsync("app", program)).Split('\n');
        Assert.All(blocks[1].Text.Split('\n'), line => Assert.Contains(line, lines));
    }

    [Fact]
    public async Task A_service_connects_with_its_issued_file_and_undoes_a_change()
    {
        (string Language, string Text)[] blocks = [.. Document.Below("docs/recipes.md", "Who changed a setting, and how to undo it")];
        await feed.RunOnMachineAsync(blocks[0].Text);
        Assert.Equal(blocks[2].Text.Trim(), await feed.RunProgramAsync("undo", blocks[1].Text));
    }

    [Fact]
    public async Task Three_instances_keep_their_settings_locks_and_job_through_imports_and_a_rollback()
    {
        using ServicePage page = new(feed);
        await page.RunAsync();
    }

    [Fact]
    public Task The_service_of_three_instances_builds_as_its_page_says() => feed.BuildAsync("billing", Document.Blocks(ServiceSampleTests.Page, "csharp").Single());

    [Fact]
    public async Task A_test_project_has_a_cluster_of_its_own()
    {
        string tests = Document.Below("docs/recipes.md", "A test that kills the leader").Single().Text;
        Assert.Contains("Passed: 1", await feed.RunTestsAsync("Tenet.Testing", tests), StringComparison.Ordinal);
    }

    private static string AtVersion(string source, string version) => Regex.Replace(source, @"(?<=#:package Tenet\S+@)\S+", version);

    private static string With(string package, string source) => $"#:package {package}@{PackageFeed.Wanted}\n{source}";
}
