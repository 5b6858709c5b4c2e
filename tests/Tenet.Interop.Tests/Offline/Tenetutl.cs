using Tenet.TestSupport.Stores;

namespace Tenet.Interop.Tests.Offline;

/// <summary>Runs tenetutl.</summary>
internal static class Tenetutl
{
    /// <summary>It has credentials for the object store of the tests, and finds <c>tenet</c> on its path.</summary>
    public static ServerBinary Program { get; } = Binaries.Built("tenetutl") with
    {
        Variables = new Dictionary<string, string>(ObjectStore.Variables())
        {
            ["PATH"] = $"{Path.GetDirectoryName(Binaries.Built("tenet").Path)}:{Environment.GetEnvironmentVariable("PATH")}",
        },
    };

    public static Task<ToolResult> RunAsync(params string[] words) => Tool.RunAsync(Program.FileName, [.. Program.Prefix, .. words], environment: Program.Variables);

    /// <summary>What it writes; it must succeed.</summary>
    public static async Task<string> OutputAsync(params string[] words)
    {
        ToolResult run = await RunAsync(words);
        Assert.True(run.ExitCode == 0, $"tenetutl {string.Join(' ', words)} ended with {run.ExitCode}:\n{run.Output}{run.Errors}");
        return run.Output;
    }
}
