using Tenet.Foundation.Logging;
using Tenet.Foundation.Processes;
using Tenet.Hosting.LogFiles;

namespace Tenet.App.Logging;

/// <summary>The settings of <c>--log-level</c>, <c>--log-format</c> and <c>--log-outputs</c>.</summary>
internal sealed record LogSettings(LogLevel Level, LogFormat Format, bool FormatIsGiven, IReadOnlyList<string> Outputs)
{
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

    private (Stream Output, LogFormat Format) Open(string output, TimeProvider time) => output switch
    {
        "default" or "stderr" => (StandardStreams.OpenError(), FormatOn(Console.IsErrorRedirected)),
        "stdout" => (StandardStreams.OpenOutput(), FormatOn(Console.IsOutputRedirected)),
        "systemd/journal" => (new JournalStream(), Format),
        _ => (OpenFile(output, time), Format),
    };

    /// <summary>
    /// Uses the readable format only if a person has started the member in a shell and no format was requested, because programs may read
    /// the output of a terminal too.
    /// </summary>
    private LogFormat FormatOn(bool isRedirected) => isRedirected || FormatIsGiven || !PosixProcess.IsJobOfInteractiveShell ? Format : LogFormat.Terminal;

    private Stream OpenFile(string path, TimeProvider time)
    {
        try
        {
#pragma warning disable RS0030 // A log grows under its name, and may be a pipe.
            return Rotation is not null ? new RotatingFile(path, Rotation, time) : new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
#pragma warning restore RS0030
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"open sink \"{path}\": {problem.Message}", problem);
        }
    }
}
