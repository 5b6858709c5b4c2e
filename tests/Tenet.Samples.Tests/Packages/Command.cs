using System.Diagnostics;

namespace Tenet.Samples.Tests.Packages;

/// <summary>Runs programs as a user does in a terminal.</summary>
internal static class Command
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(10);

    /// <summary>Runs a program to its end and returns what it printed. Fails if the program does.</summary>
    public static async Task<string> RunAsync(string directory, string program, params string[] arguments)
    {
        using Process process = Start(directory, program, arguments);
        using CancellationTokenSource end = new(s_limit);
        Task<string> errors = process.StandardError.ReadToEndAsync(end.Token);
        string output = await process.StandardOutput.ReadToEndAsync(end.Token);
        await process.WaitForExitAsync(end.Token);
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)} ended with {process.ExitCode}:\n{output}\n{await errors}");
        return output.Trim();
    }

    public static Process Start(string directory, string program, params string[] arguments)
    {
        ProcessStartInfo start = new(program, arguments) { WorkingDirectory = directory, RedirectStandardOutput = true, RedirectStandardError = true };
        // Settings of the build that runs these tests are not meant for other builds.
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase)).ToArray())
            start.Environment.Remove(name);
        // What a build leaves running would keep its output open.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0";
        start.Environment["DOTNET_NOLOGO"] = "1";
        return Process.Start(start)!;
    }
}
