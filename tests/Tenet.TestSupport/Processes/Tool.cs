using System.Diagnostics;
using System.Text;

namespace Tenet.TestSupport.Processes;

internal sealed record ToolResult(int ExitCode, string Output, string Errors);

/// <summary>Runs a command-line tool to its end.</summary>
internal static class Tool
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    /// <summary>The first program in PATH that has one of these names; null if there is none.</summary>
    public static string? InPath(params string[] names) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .SelectMany(directory => names.Select(name => Path.Combine(directory, name)))
        .FirstOrDefault(File.Exists);

    public static async Task<ToolResult> RunAsync(
        string program, IEnumerable<string> arguments, string? input = null, IReadOnlyDictionary<string, string>? environment = null, TimeSpan? timeout = null)
    {
        using Process process = Start(program, arguments, environment);
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        if (input is not null)
            await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        using CancellationTokenSource limit = new(timeout ?? Limit);
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new TimeoutException($"{program} {string.Join(' ', arguments)} did not end; it said: {await output}{await errors}");
        }

        return new(process.ExitCode, await output, await errors);
    }

    /// <summary>What the tool writes; it must succeed.</summary>
    public static async Task<string> OutputAsync(string program, params string[] arguments)
    {
        ToolResult run = await RunAsync(program, arguments);
        Assert.True(run.ExitCode == 0, $"{program} {string.Join(' ', arguments)} ended with {run.ExitCode}:\n{run.Output}{run.Errors}");
        return run.Output;
    }

    public static Process Start(string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        ProcessStartInfo start = new(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        // Variables of the machine must not configure the servers and tools under test.
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("ETCD", StringComparison.Ordinal) || name.Split('_')[0] is "AWS" or "AZURE" or "IDENTITY").ToList())
            start.Environment.Remove(name);

        // Nor must the current context of whoever runs the tests.
        start.Environment["TENET_CONTEXTS"] = Path.Combine(AppContext.BaseDirectory, "no-contexts");
        return Start(start, environment);
    }

    /// <summary>Starts a program with the streams and all variables of this process.</summary>
    public static Process StartAttached(ServerBinary binary, IEnumerable<string> arguments, bool readsOutput = false) =>
        Start(new ProcessStartInfo(binary.FileName, [.. binary.Prefix, .. arguments]) { RedirectStandardOutput = readsOutput }, binary.Variables);

    /// <summary>Sends a signal by name, with the shell's own kill: a minimal system has no program of that name.</summary>
    public static async Task SignalAsync(int processId, string signal) => await RunAsync("sh", ["-c", $"kill -{signal} {processId}"]);

    private static Process Start(ProcessStartInfo start, IReadOnlyDictionary<string, string>? environment)
    {
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        return Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} did not start");
    }
}
