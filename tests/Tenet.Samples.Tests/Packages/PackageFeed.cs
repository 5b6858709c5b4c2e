using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Xml.Linq;
using Tenet.TestSupport.Processes;

namespace Tenet.Samples.Tests.Packages;

/// <summary>
/// All packages of this repository, built into a feed of their own, and a directory outside the repository whose programs take them from
/// there. Their version exists nowhere else, so nothing old is taken for new.
/// </summary>
public sealed class PackageFeed : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<Process> _members = [];
    private Task<string[]>? _machine;

    public static string FirstVersion { get; } = XDocument.Load(Path.Combine(SourceTree.Root, "Directory.Build.props")).Descendants("VersionPrefix").Single().Value;

    /// <summary>The version that documents and programs ask for: the newest of this year's.</summary>
    public static string Wanted { get; } = $"{FirstVersion.Split('.')[0]}.*-*";

    /// <summary>The directory of <c>./dev publish</c>; null if the tests have no native programs.</summary>
    public static string? Published { get; } = Environment.GetEnvironmentVariable("TENET_PROGRAMS") is { Length: > 0 } directory ? directory : null;

    /// <summary>The version of the packages in the feed.</summary>
    public string Version { get; private set; } = $"{FirstVersion}-test.{DateTime.UtcNow:yyyyMMddHHmmss}";

    public string Packages => _directory["release/packages"];

    public string NativePrograms => _directory[$"release/linux-{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}"];

    /// <summary>The addresses of two clusters.</summary>
    public IReadOnlyList<string> Clusters { get; private set; } = [];

    /// <summary>The version of the packages of one release.</summary>
    public static string VersionIn(string directory) => Path.GetFileNameWithoutExtension(Directory.GetFiles(directory, "Tenet.Client.*.nupkg").Single())["Tenet.Client.".Length..];

    public async Task InitializeAsync()
    {
        if (Environment.GetEnvironmentVariable("TENET_RELEASE") is { Length: > 0 } release)
            await CopyAsync(release);
        else
            await PackAsync();
        // Other packages are taken from where the user has them already.
        string others = Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        await File.WriteAllTextAsync(_directory["NuGet.config"], $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="packages" /></config>
              <packageSources><add key="tenet" value="release/packages" /></packageSources>
              <fallbackPackageFolders><add key="user" value="{others}" /></fallbackPackageFolders>
            </configuration>
            """);
        // Where the machine has no locales, the SDK warns of how other packages write the names of theirs.
        await File.WriteAllTextAsync(
            _directory["Directory.Build.targets"],
            "<Project><PropertyGroup><MSBuildWarningsAsMessages>$(MSBuildWarningsAsMessages);NETSDK1188</MSBuildWarningsAsMessages></PropertyGroup></Project>");
        Clusters = [await StartMemberAsync("one"), await StartMemberAsync("two")];
    }

    public Task DisposeAsync()
    {
        foreach (Process member in _members)
        {
            member.Kill(entireProcessTree: true);
            member.WaitForExit();
            member.Dispose();
        }

        _directory.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Builds a program and runs it; returns what it printed.</summary>
    public async Task<string> RunProgramAsync(string name, string source, params string[] arguments) =>
        await RunAsync("dotnet", ["run", "--no-build", await BuildAsync(name, source), "--", .. arguments]);

    /// <summary>Builds a program, which must give no warning; returns its file.</summary>
    public async Task<string> BuildAsync(string name, string source, params string[] options)
    {
        // The web SDK takes all files below a program for its content, so the packages must not be there.
        Directory.CreateDirectory(_directory[name]);
        string file = $"{name}/{name}.cs";
        await File.WriteAllTextAsync(_directory[file], source);
        string built = await RunAsync("dotnet", ["build", file, .. options]);
        Assert.False(built.Contains("warning", StringComparison.OrdinalIgnoreCase), built);
        return file;
    }

    /// <summary>Runs the tests of a project that refers to xunit and one of the packages; returns the summary.</summary>
    public async Task<string> RunTestsAsync(string package, string source)
    {
        Directory.CreateDirectory(_directory["tests"]);
        await File.WriteAllTextAsync(_directory["tests/Tests.cs"], source);
        await File.WriteAllTextAsync(_directory["tests/Tests.csproj"], $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{package}" Version="{Version}" />
                <PackageReference Include="Microsoft.NET.Test.Sdk" Version="18.0.1" />
                <PackageReference Include="xunit" Version="2.9.3" />
                <PackageReference Include="xunit.runner.visualstudio" Version="3.1.5" />
              </ItemGroup>
            </Project>
            """);
        return await RunAsync("dotnet", "test", "tests/Tests.csproj", "--logger", "console;verbosity=normal");
    }

    /// <summary>Runs a command in the directory; returns what it printed.</summary>
    public Task<string> RunAsync(string program, params string[] arguments) => Command.RunAsync(_directory.Path, program, arguments);

    /// <summary>Installs a tool and returns its path.</summary>
    public async Task<string> InstallAsync(string tool, string folder)
    {
        await RunAsync("dotnet", "tool", "install", "--tool-path", folder, tool, "--prerelease", "--source", Packages);
        return _directory[$"{folder}/{tool}"];
    }

    /// <summary>Runs commands with <c>tenetctl</c> on the machine of a cluster of <c>tenet init</c>, which the first call starts.</summary>
    public async Task<string> RunOnMachineAsync(string script) => await RunAsync("env", [.. await (_machine ??= StartMachineAsync()), script]);

    public string PathOf(string file) => _directory[file];

    /// <returns>The arguments of <c>env</c> for a shell there.</returns>
    private async Task<string[]> StartMachineAsync()
    {
        string place = $"TENET_DIR={_directory["machine"]}";
        string[] init = ["init", "--name", "machine", "--host", "127.0.0.1", "--port", $"{Ports.NextThree()}", "--log-outputs", "machine.log"];
        _members.Add(Command.Start(_directory.Path, "env", [place, await InstallAsync("tenet", "machine-tools"), .. init]));
        string tenetctl = await InstallAsync("tenetctl", "machine-tools");
        string[] shell = [place, $"PATH={Path.GetDirectoryName(tenetctl)}:{Environment.GetEnvironmentVariable("PATH")}", "sh", "-ec"];
        await Eventually.TrueAsync(
            "the cluster has its users",
            async _ => (await RunAsync("env", [.. shell, "tenetctl auth status || true"])).Contains("Authentication Status: true", StringComparison.Ordinal),
            TimeSpan.FromMinutes(1));
        return shell;
    }

    private async Task PackAsync()
    {
        if (Published is not null)
        {
            Directory.CreateDirectory(NativePrograms);
            foreach (string name in (string[])["tenet", "tenetctl", "tenetutl"])
                File.Copy(Path.Combine(Published, name, name), Path.Combine(NativePrograms, name));
        }

        // The assemblies that were built beside these tests are packed as they are.
        string configuration = typeof(PackageFeed).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        await Command.RunAsync(
            SourceTree.Root, "dotnet", "pack", "packaging/packages.proj", "-o", Packages, "-v", "q", $"-p:PackageVersion={Version}", $"-p:ReleaseDir={_directory["release"]}",
            "-p:TenetAllFrameworks=false", "-p:KnowsCommit=false", "-c", configuration);
    }

    private async Task CopyAsync(string release)
    {
        await RunAsync("cp", "-r", release, "release");
        Version = VersionIn(Packages);
    }

    /// <summary>Starts a member as the documents say, and waits until it serves.</summary>
    private async Task<string> StartMemberAsync(string name)
    {
        string clients = Ports.NextUrl();
        string[] flags = new MemberArguments(name, clients, Ports.NextUrl()).Alone().Build("--log-outputs", $"{name}.log");
        _members.Add(Command.Start(_directory.Path, "dotnet", ["dnx", "tenet", "--prerelease", "--source", "./release/packages", "--yes", "--", .. flags]));
        using HttpClient http = new();
        await Eventually.TrueAsync("a member serves", async _ => (await http.GetAsync($"{clients}/readyz")).IsSuccessStatusCode, TimeSpan.FromMinutes(1));
        return clients;
    }
}
