namespace Tenet.Samples.Tests.Packages;

/// <summary>The programs as .NET tools. Unlike <see cref="PackageTests"/>, this compiles nothing, so it is short enough for the gate.</summary>
public sealed class ToolTests(PackageFeed feed) : IClassFixture<PackageFeed>
{
    [Fact]
    public async Task The_command_line_can_be_installed()
    {
        string tenetctl = await feed.InstallAsync("tenetctl");
        Assert.Equal("OK", await feed.RunAsync(tenetctl, "--endpoints", feed.Clusters[0], "put", "greeting", "hello"));
        Assert.Equal("greeting\nhello", await feed.RunAsync(tenetctl, "--endpoints", feed.Clusters[0], "get", "greeting"));
    }
}
