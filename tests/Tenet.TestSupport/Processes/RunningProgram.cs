using System.Diagnostics;
using System.Text;

namespace Tenet.TestSupport.Processes;

/// <summary>A program that runs: what it says, the moment at which it says that it serves, and its end.</summary>
internal sealed class RunningProgram : IAsyncDisposable, IDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>What members, gRPC proxies and gateways say when they serve.</summary>
    private static readonly string[] Serving = ["ready to serve client requests", "started gRPC proxy", "ready to proxy client requests"];

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Process _process;
    private readonly string? _logFile;
    private readonly StringBuilder _log = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _reading;

    private RunningProgram(ServerBinary binary, Process process, string? logFile = null)
    {
        Binary = binary;
        _process = process;
        _logFile = logFile;
        _reading = process.StartInfo.RedirectStandardError ? Task.WhenAll(ReadAsync(process.StandardError), ReadAsync(process.StandardOutput)) : Task.CompletedTask;
        Exit = process.WaitForExitAsync();
    }

    public ServerBinary Binary { get; }

    public int Id => _process.Id;

    public TimeSpan Age => Stopwatch.GetElapsedTime(_startedAt);

    public bool HasExited => Exit.IsCompleted;

    /// <summary>Null while it runs.</summary>
    public int? ExitCode => HasExited ? _process.ExitCode : null;

    /// <summary>Completes when the program says that it serves clients.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Completes when the program has ended.</summary>
    public Task Exit { get; }

    public string Log
    {
        get
        {
            if (File.Exists(_logFile))
                return File.ReadAllText(_logFile);
            lock (_log)
                return _log.ToString();
        }
    }

    public static RunningProgram Start(ServerBinary binary, IEnumerable<string> flags) => new(binary, Tool.Start(binary.FileName, [.. binary.Prefix, .. flags], binary.Variables));

    /// <summary>Starts it with the streams and all variables of this process, which then spends no time on reading. Its log is the file that its flags name, if any.</summary>
    public static RunningProgram StartAttached(ServerBinary binary, IEnumerable<string> flags, string? logFile = null) => new(binary, Tool.StartAttached(binary, flags), logFile);

    /// <summary>The end of a log, short enough for the message of a failure.</summary>
    public static string LastLines(string log, int count) => string.Join('\n', log.Split('\n').TakeLast(count).Select(static line => line[..Math.Min(line.Length, 400)]));

    /// <summary>Waits until the program ends by itself; its exit code.</summary>
    public async Task<int> EndsAsync()
    {
        Assert.True(await Task.WhenAny(Exit, Task.Delay(Limit)) == Exit, $"{Binary} goes on running; it said:\n{Log}");
        await _reading;
        return _process.ExitCode;
    }

    /// <summary>SIGTERM, and the exit code.</summary>
    public async Task<int> StopAsync()
    {
        await Tool.SignalAsync(Id, "TERM");
        return await EndsAsync();
    }

    /// <summary>kill -9; returns at once.</summary>
    public void Kill() => _process.Kill();

    /// <summary>kill -9.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await Exit;
        await _reading;
    }

    /// <summary>SIGSTOP: the program stands still, its connections stay open.</summary>
    public async Task PauseAsync()
    {
        IsPaused = true;
        await Tool.SignalAsync(Id, "STOP");
    }

    public async Task ResumeAsync()
    {
        await Tool.SignalAsync(Id, "CONT");
        IsPaused = false;
    }

    public bool IsPaused { get; private set; }

    public void Dispose()
    {
        if (!Exit.IsCompleted)
            _process.Kill();
        Exit.Wait();
        _process.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        if (!Exit.IsCompleted)
            _process.Kill();
        await Exit;
        await _reading;
        _process.Dispose();
    }

    private async Task ReadAsync(StreamReader lines)
    {
        while (await lines.ReadLineAsync() is { } line)
        {
            lock (_log)
                _log.AppendLine(line);
            if (Array.Exists(Serving, text => line.Contains(text, StringComparison.Ordinal)))
                _ready.TrySetResult();
        }
    }
}
