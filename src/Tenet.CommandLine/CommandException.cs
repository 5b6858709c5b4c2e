namespace Tenet.CommandLine;

/// <summary>Ends a command with an error: <c>Error: message</c> is written to standard error.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CommandException(int exitCode, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The exit code: one of <see cref="Tenet.CommandLine.ExitCode"/>, or that of a child process.</summary>
    public int ExitCode { get; } = exitCode;
}
