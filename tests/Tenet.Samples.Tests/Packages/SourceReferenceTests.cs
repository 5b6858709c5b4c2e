using System.Text.Json;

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
        JsonElement properties = JsonDocument.Parse(answer).RootElement.GetProperty("Properties");
        Assert.Equal("", properties.GetProperty("FromOutside").GetString());
        Assert.Equal("false", properties.GetProperty("TreatWarningsAsErrors").GetString());
    }
}
