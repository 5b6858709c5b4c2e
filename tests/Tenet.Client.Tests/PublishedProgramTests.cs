using System.Diagnostics;
using Tenet.Client.Tests.Servers;

namespace Tenet.Client.Tests;

/// <summary>Programs with a client can be compiled natively and trimmed: without a warning, which would be an error, and they work.</summary>
public sealed class PublishedProgramTests
{
    [Theory]
    [InlineData("net11.0", "PublishAot")]
    [InlineData("net8.0", "PublishTrimmed")]
    [Trait("Run", "Long")]
    public async Task A_published_program_works(string framework, string kind)
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        using TemporaryDirectory directory = new();
        string project = Path.Combine(SourceTree.Root, "tests", "Tenet.ClientProgram");
        await RunAsync(
            "dotnet", "publish", project, "-c", "Quick", "-f", framework, "--use-current-runtime", "--self-contained", $"-p:{kind}=true", "-p:TenetAllFrameworks=true",
            "-p:TreatWarningsAsErrors=true", "-v", "q", "-o", directory.Path);
        string output = await RunAsync(Path.Combine(directory.Path, "Tenet.ClientProgram"), server.Endpoint);
        Assert.Equal(["greeting = hello", "Put greeting", "locked: True", "configured", "registered"], output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} ended with {process.ExitCode}\n{output}\n{await errors}");
        return output;
    }
}
