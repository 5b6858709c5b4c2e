using Tenet.Foundation.Logging;
using Tenet.Foundation.Processes;
using Tenet.Hosting.LogFiles;

namespace Tenet.App.Logging;

/// <summary>The settings of <c>--log-level</c>, <c>--log-format</c> and <c>--log-outputs</c>.</summary>
internal sealed record LogSettings(LogLevel Level, LogFormat Format, bool FormatIsGiven, IReadOnlyList<string> Outputs)
{
    /// <summary>A disk that does not answer, or a pipe without a reader, must not keep the member from starting.</summary>
    private static readonly TimeSpan OpenTimeMax = TimeSpan.FromSeconds(2);

    public static LogSettings Default { get; } = new(LogLevel.Info, LogFormat.Json, false, ["default"]);

    /// <summary>
    /// Gets a level by its name; null if it is unknown. As in etcd, case is ignored, and an empty name means the default.
    /// </summary>
    public static LogLevel? FindLevel(string name) => name.ToLowerInvariant() switch
    {
        "debug" => LogLevel.Debug,
        "info" or "" => LogLevel.Info,
        "warn" => LogLevel.Warn,
        "error" => LogLevel.Error,
        // A level of etcd's logger between error and panic, which no line uses here.
        "dpanic" or "panic" => LogLevel.Panic,
        "fatal" => LogLevel.Fatal,
        _ => null,
    };

    /// <summary>The settings of log rotation; null if it is disabled.</summary>
    public LogRotation? Rotation { get; init; }

    /// <summary>Opens the outputs.</summary>
    /// <exception cref="IOException">A file cannot be opened.</exception>
    public ProcessLog Open(TimeProvider time) => new(Level, [.. Outputs.Distinct().Select(output => Open(output, time))], time);

    private LogOutput Open(string output, TimeProvider time) => output switch
    {
        "default" or "stderr" => new("stderr", Task.FromResult(StandardStreams.OpenError()), FormatOn(Console.IsErrorRedirected), time),
        "stdout" => new(output, Task.FromResult(StandardStreams.OpenOutput()), FormatOn(Console.IsOutputRedirected), time),
        "systemd/journal" => new(output, Task.FromResult<Stream>(new JournalStream()), Format, time),
        _ => new(output, BeginToOpen(output, time), Format, time),
    };

    /// <summary>
    /// Uses the readable format only if a person has started the member in a shell and no format was requested, because programs may read
    /// the output of a terminal too.
    /// </summary>
    private LogFormat FormatOn(bool isRedirected) => isRedirected || FormatIsGiven || !PosixProcess.IsJobOfInteractiveShell ? Format : LogFormat.Terminal;

    private Task<Stream> BeginToOpen(string path, TimeProvider time)
    {
        Task<Stream> opened = Task.Factory.StartNew(() => OpenFile(path, time), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return Task.WaitAny([opened], OpenTimeMax) < 0 ? opened : Task.FromResult(opened.GetAwaiter().GetResult());
    }

    private Stream OpenFile(string path, TimeProvider time)
    {
        try
        {
#pragma warning disable RS0030 // A log grows under its name, and may be a pipe.
            return Rotation is not null
                ? new RotatingFile(path, Rotation, time)
                : new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
#pragma warning restore RS0030
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"open sink \"{path}\": {problem.Message}", problem);
        }
    }
}
