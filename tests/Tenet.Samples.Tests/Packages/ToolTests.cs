using System.IO.Compression;
using System.Xml.Linq;

namespace Tenet.Samples.Tests.Packages;

/// <summary>The programs as .NET tools, and what the packages say about themselves. Unlike <see cref="PackageTests"/>, this compiles nothing, so it is short enough for the gate.</summary>
[Trait("Run", "Long")]
public sealed class ToolTests(PackageFeed feed) : IClassFixture<PackageFeed>
{
    [Fact]
    public async Task The_command_line_can_be_installed()
    {
        string tenetctl = await feed.InstallAsync("tenetctl", "tools");
        Assert.Equal("OK", await feed.RunAsync(tenetctl, "--endpoints", feed.Clusters[0], "put", "greeting", "hello"));
        Assert.Equal("greeting\nhello", await feed.RunAsync(tenetctl, "--endpoints", feed.Clusters[0], "get", "greeting"));
    }

    [NativeTheory]
    [InlineData("tenet")]
    [InlineData("tenetctl")]
    [InlineData("tenetutl")]
    public async Task On_Linux_a_tool_is_the_native_program_and_shows_both_versions(string tool)
    {
        string installed = await feed.InstallAsync(tool, $"native-{tool}");
        await feed.RunAsync("cmp", installed, Path.Combine(feed.NativePrograms, tool));
        Assert.Matches(@"(?s)^etcd Version: 3\.7\.1\nGit SHA: [0-9a-f]{40}.*\nTenet Version: 20\d\d\.\d+\.\d+\S*$", await feed.RunAsync(installed, "--version"));
    }

    [Theory]
    [InlineData("linux-musl-x64")]
    [InlineData("osx-arm64")]
    public async Task Elsewhere_a_tool_is_portable(string platform)
    {
        await feed.RunAsync("env", $"DOTNET_RUNTIME_ID={platform}", "dotnet", "tool", "install", "--tool-path", platform, "tenetctl", "--prerelease", "--source", feed.Packages);
        string program = await feed.RunAsync("find", platform, "-name", "tenetctl.dll");
        Assert.Contains("tenetctl.any", program);
        Assert.Equal("OK", await feed.RunAsync("dotnet", program, "--endpoints", feed.Clusters[1], "put", "portable", "yes"));
    }

    [Fact]
    public void Packages_have_an_icon_symbols_exact_dependencies_and_no_link_into_a_checkout()
    {
        string[] inner = [.. BoundaryTests.Inner.Select(static row => (string)row[0])];
        string[] files = Directory.GetFiles(feed.Packages, $"*.{feed.Version}.nupkg");
        // Tenet.Offline comes only within the tools.
        string[] libraries = [.. Directory.GetDirectories(Path.Combine(SourceTree.Root, "src"), "Tenet.*").Select(static folder => Path.GetFileName(folder)).Except(["Tenet.Offline"])];
        string[] platforms = ["any", .. Directory.GetDirectories(Path.GetDirectoryName(feed.Packages)!, "linux-*").Select(static folder => Path.GetFileName(folder))];
        string[] tools = ["tenet", "tenetctl", "tenetutl"];
        string[] expected = [.. libraries, .. tools, .. from tool in tools from platform in platforms select $"{tool}.{platform}"];
        Assert.Equal(expected.Select(name => $"{name}.{feed.Version}.nupkg").Order(), files.Select(static file => Path.GetFileName(file)).Order());
        Assert.All(files, file =>
        {
            using ZipArchive package = ZipFile.OpenRead(file);
            XElement[] manifest = [.. XDocument.Load(package.Entries.Single(static entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal)).Open()).Descendants()];
            string Field(string name) => manifest.Single(element => element.Name.LocalName == name).Value;

            Assert.NotNull(package.GetEntry(Field("icon")));
            Assert.Equal(Field("id").StartsWith("Tenet.", StringComparison.Ordinal), File.Exists(Path.ChangeExtension(file, "snupkg")));
            Assert.Equal(inner.Contains(Field("id")), Field("description").StartsWith("An inner package of Tenet.", StringComparison.Ordinal));
            Assert.All(
                manifest.Where(static element => element.Attribute("id")?.Value.StartsWith("Tenet.", StringComparison.Ordinal) == true),
                dependency => Assert.Equal($"[{feed.Version}]", dependency.Attribute("version")!.Value));
            using StreamReader readme = new(package.GetEntry(Field("readme"))!.Open());
            Assert.DoesNotMatch(@"\]\((?!https?://|#)", readme.ReadToEnd());
        });
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class NativeTheoryAttribute : TheoryAttribute
    {
        public NativeTheoryAttribute() => Skip = PackageFeed.Published is null ? "needs the native programs: run ./dev publish, and set TENET_PROGRAMS to artifacts/publish" : null;
    }
}
