using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Tenet.Samples.Tests.Packages;

namespace Tenet.Samples.Tests.Documents;

/// <summary>What the documents show in C# compiles against today's libraries.</summary>
public sealed partial class DocumentTests
{
    [Theory]
    [InlineData("README.md", 1)]
    [InlineData("docs/client-guide.md", 12)]
    [InlineData("docs/embedding.md", 3)]
    [InlineData("src/Tenet.Client/README.md", 4)]
    [InlineData("src/Tenet.DistributedLock/README.md", 2)]
    [InlineData("src/Tenet.Extensions.Configuration/README.md", 1)]
    [InlineData("src/Tenet.Extensions.Hosting/README.md", 2)]
    [InlineData("src/Tenet.Hosting/README.md", 1)]
    [InlineData("src/Tenet.Orleans/README.md", 2)]
    [InlineData("src/Tenet.Proxy/README.md", 1)]
    [InlineData("src/Tenet.Testing/README.md", 1)]
    public void The_csharp_in_a_document_compiles(string document, int snippets)
    {
        string[] found = Document.Blocks(document, "csharp");
        Assert.Equal(snippets, found.Length);
        foreach (string snippet in found)
            Assert.Empty(Errors(snippet));
    }

    [Theory]
    [InlineData("README.md")]
    [InlineData("docs/getting-started.md")]
    [InlineData("docs/recipes.md")]
    public void It_names_the_version_that_is_built_here(string document)
    {
        string[] versions = [.. VersionOfPackage().Matches(File.ReadAllText(Path.Combine(SourceTree.Root, document))).Select(static match => match.Groups[1].Value).Distinct()];
        Assert.Equal([PackageFeed.Released], versions);
    }

    [Fact]
    public async Task The_first_example_prints_what_it_says_and_ends()
    {
        string snippet = Document.Blocks("README.md", "csharp")[0];
        using MemoryStream assembly = new();
        Assert.True(Compile(Program(snippet)).Emit(assembly).Success);
        await using StringWriter output = new();
        MethodInfo run = Assembly.Load(assembly.ToArray()).GetType("Example")!.GetMethod("RunAsync")!;
        await ((Task)run.Invoke(null, [output])!).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(["greeting = hello", "Put greeting = hello"], output.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public void A_snippet_with_an_unknown_name_is_noticed() =>
        Assert.Contains(Errors("await client.Kv.ForgetAsync(\"greeting\");"), static error => error.Contains("'ForgetAsync'", StringComparison.Ordinal));

    [GeneratedRegex("""[Tt]enet[\w.]*(?:@| --version )([\d.]+\d)""")]
    private static partial Regex VersionOfPackage();

    private static CSharpCompilation Compile(string program) => CSharpCompilation.Create(
        "Snippet",
        [CSharpSyntaxTree.ParseText(program)],
        Document.Libraries,
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));

    /// <summary>A program of a snippet. What it takes for the console is the writer that it is given.</summary>
    private static string Program(string snippet) => $$"""
        using System.IO;
        using System.Threading.Tasks;
        using Tenet.Client;
        using Tenet.Hosting;

        public static class Example
        {
            public static async Task RunAsync(TextWriter Console)
            {
                {{snippet}}
            }
        }
        """;

    private static string[] Errors(string snippet) =>
        [.. Compile(Around(snippet)).GetDiagnostics().Where(static found => found.Severity == DiagnosticSeverity.Error).Select(found => $"{found.GetMessage()}\n{snippet}")];

    /// <summary>The context of an example: namespaces, and the variables that the texts assume.</summary>
    private static string Around(string snippet) => $$"""
        using System;
        using System.Collections.Generic;
        using System.IO;
        using System.Net.Security;
        using System.Security.Cryptography.X509Certificates;
        using System.Threading;
        using System.Threading.Tasks;
        using Google.Protobuf;
        using Medallion.Threading;
        using Microsoft.AspNetCore.DataProtection;
        using Microsoft.Extensions.Configuration;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;
        using Microsoft.Extensions.Logging;
        using Tenet.Client;
        using Tenet.Client.Calls;
        using Tenet.Client.Calls.Methods;
        using Tenet.Extensions.Hosting;
        using Tenet.Hosting;
        using Tenet.Hosting.Services;
        using Tenet.Hosting.Testing;
        using Tenet.Protocol.Etcdserverpb;
        using Tenet.Proxy;
        using Tenet.Testing;
        using Xunit;

        {{(IsClass(snippet) ? snippet : "")}}

        internal abstract class Reader(
            string password, X509Certificate2 certificate, IHostApplicationBuilder builder, IServiceCollection services, TenetClient client, KeyRange prefix, CancellationToken stop)
        {
            protected abstract void Replace(IReadOnlyList<KeyValue> items);

            protected abstract void Apply(IReadOnlyList<WatchEvent> events);

            protected abstract Task RunUntilAsync(CancellationToken lost);

            protected abstract Task LeadAsync(CancellationToken lost);

            protected abstract Task WorkAsync(long fencingRevision, CancellationToken lost);

            public async Task ReadAsync()
            {
                {{(IsClass(snippet) ? "" : snippet)}}
            }
        }
        """;

    private static bool IsClass(string snippet) => snippet.Split('{')[0].Contains("sealed class ", StringComparison.Ordinal);
}
