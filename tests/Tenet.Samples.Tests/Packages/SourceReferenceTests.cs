using System.Text.Json;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.Samples.Tests.Documents;
using Tenet.Server;

namespace Tenet.Samples.Tests.Packages;

/// <summary>This repository inside another one, as a git submodule whose projects are referred to.</summary>
public sealed class SourceReferenceTests
{
    [Theory]
    [InlineData("src/Tenet.Client/Tenet.Client.csproj")]
    [InlineData("apps/tenet/tenet.csproj")]
    public async Task Neither_settings_of_the_outer_repository_nor_warnings_break_the_build(string project)
    {
        using TemporaryDirectory outer = new();
        const string Settings = "<Project><PropertyGroup><FromOutside>yes</FromOutside></PropertyGroup></Project>";
        await File.WriteAllTextAsync(outer["Directory.Build.props"], Settings);
        await File.WriteAllTextAsync(outer["Directory.Build.targets"], Settings);
        Directory.CreateSymbolicLink(outer["tenet"], SourceTree.Root);
        string answer = await Command.RunAsync(outer.Path, "dotnet", "msbuild", $"tenet/{project}", "-getProperty:FromOutside", "-getProperty:TreatWarningsAsErrors");
        JsonElement properties = JsonElement.Parse(answer).GetProperty("Properties");
        Assert.Equal("", properties.GetProperty("FromOutside").GetString());
        Assert.Equal("false", properties.GetProperty("TreatWarningsAsErrors").GetString());
    }

    [Theory]
    [InlineData(".", "")]
    [InlineData("..", "net8.0;net9.0;net11.0")]
    public async Task Only_a_build_from_outside_is_offered_older_frameworks(string directory, string frameworks)
    {
        string project = Path.Combine(SourceTree.Root, "src/Tenet.Client/Tenet.Client.csproj");
        Assert.Equal(frameworks, await Command.RunAsync(Path.Combine(SourceTree.Root, directory), "dotnet", "msbuild", project, "-getProperty:TargetFrameworks"));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task The_example_of_the_client_runs_from_a_submodule_on_dotnet_8_10_and_11()
    {
        using TemporaryDirectory outer = new();
        string address = $"127.0.0.1:{Ports.Next()}";
        await using TenetMember member = await TenetMember.StartAsync(
            new TenetOptions { DataDirectory = outer["data"], ListenClientUrls = [EtcdUrl.Parse($"http://{address}")], ListenPeerUrls = [] });
        await using TenetClient client = member.CreateClient();
        await AddSubmoduleAsync(outer);
        await WriteApplicationAsync(outer, Document.Blocks("src/Tenet.Client/README.md", "csharp")[0].Replace("127.0.0.1:2379", address, StringComparison.Ordinal));

        // Analyzers would take most of the time.
        await Command.RunAsync(outer["app"], "dotnet", "build", "-p:RunAnalyzers=false");

        foreach (string major in new[] { "8", "10", "11" })
        {
            Assert.Equal(major, await Command.RunAsync(outer.Path, outer[$"app/bin/Debug/net{major}.0/app"]));
            Assert.True(await client.Kv.DeleteAsync("greeting"));
        }
    }

    /// <summary>Adds a copy of the sources, so that changes count before they are committed.</summary>
    private static Task<string> AddSubmoduleAsync(TemporaryDirectory outer) => Command.RunAsync(outer.Path, "sh", "-ec", """
        git init -q .
        git init -q vendor/tenet
        cp -r "$0"/Directory.* "$0/global.json" "$0/.editorconfig" "$0/eng" "$0/src" vendor/tenet
        git -C vendor/tenet add .
        git -C vendor/tenet -c user.name=test -c user.email=test@example.com commit -qm sources
        git submodule add ./vendor/tenet vendor/tenet
        git submodule absorbgitdirs
        """, SourceTree.Root);

    private static async Task WriteApplicationAsync(TemporaryDirectory outer, string example)
    {
        Directory.CreateDirectory(outer["app"]);
        await File.WriteAllTextAsync(outer["app/Program.cs"], $"{example}\nConsole.WriteLine(Environment.Version.Major);");
        await File.WriteAllTextAsync(outer["app/app.csproj"], """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFrameworks>net8.0;net10.0;net11.0</TargetFrameworks>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <InvariantGlobalization>true</InvariantGlobalization>
                <!-- The machine may lack the older runtimes. -->
                <SelfContained Condition="'$(TargetFramework)' != 'net11.0'">true</SelfContained>
                <RuntimeIdentifier>$(NETCoreSdkPortableRuntimeIdentifier)</RuntimeIdentifier>
                <AppendRuntimeIdentifierToOutputPath>false</AppendRuntimeIdentifierToOutputPath>
              </PropertyGroup>
              <ItemGroup>
                <ProjectReference Include="../vendor/tenet/src/Tenet.Client/Tenet.Client.csproj" />
                <ProjectReference Include="../vendor/tenet/src/Tenet.DistributedLock/Tenet.DistributedLock.csproj" />
                <ProjectReference Include="../vendor/tenet/src/Tenet.Extensions.*/*.csproj" />
                <ProjectReference Include="../vendor/tenet/src/Tenet.Orleans/Tenet.Orleans.csproj" />
              </ItemGroup>
            </Project>
            """);
    }
}
