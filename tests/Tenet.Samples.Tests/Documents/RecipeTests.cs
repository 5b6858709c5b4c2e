using System.Reflection;
using Microsoft.CodeAnalysis;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Samples.Tests.Documents;

/// <summary>Runs the programs of docs/recipes.md as they stand there, each against a member of its own, and compares what they print.</summary>
public sealed class RecipeTests : IDisposable
{
    private const string Page = "docs/recipes.md";
    private const int LinesMax = 20;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    private readonly TemporaryDirectory _directory = new();

    [Theory]
    [InlineData("Settings that follow keys")]
    [InlineData("A lock, and writes that only its holder can make")]
    [InlineData("A service that works in one process at a time")]
    [InlineData("A queue")]
    [InlineData("Find instances of a service")]
    public Task A_recipe_prints_the_documented_output(string recipe) => RunAsync(Blocks(recipe), new TenetOptions());

    [Fact]
    public async Task A_leader_is_killed_in_a_test()
    {
        Assembly tests = Example.Load(Assert.Single(Blocks("A test that kills the leader")).Text, OutputKind.DynamicallyLinkedLibrary);
        Type type = tests.GetType("StockTests")!;
        MethodInfo test = Assert.Single(type.GetMethods(), static method => method.IsDefined(typeof(FactAttribute)));
        await ((Task)test.Invoke(Activator.CreateInstance(type), null)!).WaitAsync(s_limit);
    }

    [Fact]
    public async Task Member_and_client_trust_an_authority_of_their_own()
    {
        (string Language, string Text)[] blocks = Blocks("TLS with your own CA");
        await ExecuteAsync(blocks[0].Text);
        string[] words = blocks[1].Text.Split([' ', '\n', '\\'], StringSplitOptions.RemoveEmptyEntries);
        string Flag(string name) => _directory[words[Array.IndexOf(words, name) + 1]];
        TlsSettings tls = new()
        {
            CertFile = Flag("--cert-file"),
            KeyFile = Flag("--key-file"),
            TrustedCaFile = Flag("--trusted-ca-file"),
            ClientCertAuth = words.Contains("--client-cert-auth"),
        };
        await RunAsync(blocks[2..], new TenetOptions { ClientTls = tls });
    }

    public void Dispose() => _directory.Dispose();

    private static (string Language, string Text)[] Blocks(string recipe) => [.. Document.Below(Page, recipe)];

    private async Task RunAsync((string Language, string Text)[] blocks, TenetOptions options)
    {
        Assert.Equal(["csharp", "text"], blocks.Select(static block => block.Language));
        string address = $"127.0.0.1:{Ports.Next()}";
        EtcdUrl url = EtcdUrl.Parse($"{(options.ClientTls == TlsSettings.None ? "http" : "https")}://{address}");
        await using TenetMember member = await TenetMember.StartAsync(
            options with { DataDirectory = _directory["data"], ListenClientUrls = [url], ListenPeerUrls = [] });
        Assert.Equal(blocks[1].Text.Split('\n'), await ExecuteAsync(blocks[0].Text.Replace("127.0.0.1:2379", address, StringComparison.Ordinal)));
    }

    /// <summary>Runs a program. Its files are in the directory of this test.</summary>
    private async Task<List<string>> ExecuteAsync(string program)
    {
        Assert.InRange(program.Split('\n').Count(static line => line.Length > 0 && !line.StartsWith("#:", StringComparison.Ordinal)), 1, LinesMax);
        return await Example.RunAsync(program.Replace("\"certs", $"\"{_directory.Path}/certs", StringComparison.Ordinal));
    }
}
