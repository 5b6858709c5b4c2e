using System.Diagnostics;

namespace Tenet.Samples.Tests.Packages;

/// <summary>The version of a build, in a repository that has only the build's settings.</summary>
public sealed class VersionTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_tag_gives_the_version_and_every_other_commit_has_one_of_its_own_also_in_a_source_archive()
    {
        string first = PackageFeed.FirstVersion;
        await ShellAsync($"""
            mkdir -p tenet/eng tenet/src/A
            cd tenet
            cp {SourceTree.Root}/Directory.Build.props {SourceTree.Root}/.gitattributes .
            cp {SourceTree.Root}/eng/Version.targets {SourceTree.Root}/eng/commit.txt eng
            echo '<Project Sdk="Microsoft.NET.Sdk"><Import Project="../../eng/Version.targets" /></Project>' >src/A/A.csproj
            git init -q
            git add .
            """);
        Assert.Equal($"{first}-dev.1800000001.g{await CommitAsync(1)}", await VersionAsync("tenet"));
        await ShellAsync("git -C tenet tag v2027.2.0-rc.1");
        Assert.Equal("2027.2.0-rc.1", await VersionAsync("tenet"));
        Assert.Equal($"2027.2.0-rc.1.dev.1800000002.g{await CommitAsync(2)}", await VersionAsync("tenet"));
        await ShellAsync("git -C tenet tag v2027.2.9; git -C tenet archive --prefix=tagged/ HEAD | tar -x");
        Assert.Equal("2027.2.9", await VersionAsync("tagged"));
        Assert.Equal($"2027.2.10-dev.1800000003.g{await CommitAsync(3)}", await VersionAsync("tenet"));

        // A copy within another repository knows nothing, and takes none of that one's tags.
        await ShellAsync("mkdir tenet/copy; cp -r tenet/Directory.Build.props tenet/eng tenet/src tenet/copy");
        Assert.Equal($"{first}-dev", await VersionAsync("tenet/copy"));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_commit_compiles_nothing_again_and_a_package_knows_it()
    {
        await ShellAsync($"""
            mkdir -p tenet/src
            cd tenet
            cp -r {SourceTree.Root}/Directory.* {SourceTree.Root}/eng .
            cp -r {SourceTree.Root}/src/Directory.* {SourceTree.Root}/src/Tenet.Foundation src
            git init -q
            git remote add origin https://github.com/example/tenet
            git add .
            """);
        const string Library = "tenet/artifacts/obj/Tenet.Foundation/release/Tenet.Foundation.dll";
        const string Options = "tenet/src/Tenet.Foundation -c Release -p:RunAnalyzers=false -p:TenetAllFrameworks=false";
        await CommitAsync(1);
        await ShellAsync($"dotnet build {Options}");
        DateTime built = File.GetLastWriteTimeUtc(_directory[Library]);
        string commit = await CommitAsync(2);
        await ShellAsync($"dotnet build {Options}");
        Assert.Equal(built, File.GetLastWriteTimeUtc(_directory[Library]));

        await ShellAsync($"dotnet pack {Options}");
        Assert.StartsWith($"{PackageFeed.FirstVersion}-dev.1800000002.g{commit}+{commit}", FileVersionInfo.GetVersionInfo(_directory[Library]).ProductVersion);
    }

    private Task<string> ShellAsync(string script) => Command.RunAsync(_directory.Path, "sh", "-ec", script);

    private Task<string> CommitAsync(int second) => ShellAsync($"""
        cd tenet
        GIT_COMMITTER_DATE='180000000{second} +0000' git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m {second}
        git rev-parse HEAD | cut -c1-8
        """);

    private Task<string> VersionAsync(string root) => Command.RunAsync(_directory.Path, "dotnet", "msbuild", $"{root}/src/A", "-t:FindVersion", "-getProperty:PackageVersion");
}
