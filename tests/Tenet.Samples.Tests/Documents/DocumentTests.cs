using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Tenet.Samples.Tests.Packages;

namespace Tenet.Samples.Tests.Documents;

/// <summary>What the documents show in C# compiles against today's libraries.</summary>
public sealed partial class DocumentTests
{
    /// <summary>All pages with C#, but for those with whole programs: see <see cref="RecipeTests"/>, <see cref="ServiceSampleTests"/> and <see cref="PackageTests"/>.</summary>
    public static TheoryData<string> Pages =>
        [.. Document.All.Except(["docs/recipes.md", ServiceSampleTests.Page, ServicePage.Path, "src/Tenet.Aspire.Hosting/README.md"]).Where(static page => Document.Blocks(page, "csharp").Length > 0)];

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_csharp_in_a_document_compiles(string document)
    {
        string[] errors = Example.Errors(Snippets.Source(Document.Blocks(document, "csharp")));
        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    [Fact]
    public void The_service_with_settings_locks_and_a_job_compiles() => Assert.NotEmpty(Example.Emit(Document.Blocks(ServicePage.Path, "csharp").Single(), OutputKind.ConsoleApplication));

    [Theory]
    [InlineData("docs/client-guide.md")]
    [InlineData("src/Tenet.Client/README.md")]
    public void The_examples_of_the_client_compile_with_the_csharp_of_dotnet_8(string document) =>
        Assert.Empty(Example.Errors(Snippets.Source(Document.Blocks(document, "csharp")), LanguageVersion.CSharp12));

    [Fact]
    public void Documents_ask_for_the_version_that_is_built_here()
    {
        IEnumerable<Match> asked = Document.All.SelectMany(static document => VersionOfPackage().Matches(File.ReadAllText(Path.Combine(SourceTree.Root, document))));
        Assert.Equal([PackageFeed.Wanted], asked.Select(static match => match.Groups[1].Value).Distinct());
    }

    [Fact]
    public async Task The_first_example_prints_what_it_says_and_ends() =>
        Assert.Equal(["greeting = hello", "Put greeting = hello"], await Example.RunAsync(Document.Blocks("README.md", "csharp")[0]));

    [Theory]
    [InlineData("await client.Kv.ForgetAsync();", "'ForgetAsync'")]
    [InlineData("TenetClient other = client;", "'TenetClient'")]
    [InlineData("builder.AddTenetClient(password);", "'AddTenetClient'")]
    public void An_unknown_name_or_a_missing_using_line_is_noticed(string snippet, string name) =>
        Assert.Contains(Example.Errors(Snippets.Source(snippet)), error => error.Contains(name, StringComparison.Ordinal));

    [GeneratedRegex("""[Tt]enet[\w.]*(?:@| --version )(\d[\d.*-]+)""")]
    private static partial Regex VersionOfPackage();
}
