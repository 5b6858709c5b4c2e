using System.Diagnostics;

namespace Tenet.Dev.Tests;

/// <summary>What a script printed, on both outputs, and how it ended.</summary>
internal sealed record Shell(int ExitCode, string Output)
{
    public string LastLine => Output.Split('\n')[^1];

    public static async Task<Shell> RunAsync(string directory, string script)
    {
        using Process process = Process.Start(new ProcessStartInfo("bash", ["-ec", $"exec 2>&1\n{script}"]) { WorkingDirectory = directory, RedirectStandardOutput = true })!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return new(process.ExitCode, output.Trim('\n'));
    }

    public string Succeeded()
    {
        Assert.True(ExitCode == 0, Output);
        return Output;
    }
}
