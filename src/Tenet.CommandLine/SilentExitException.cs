namespace Tenet.CommandLine;

/// <summary>Ends a command that has written its error message already.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SilentExitException(int exitCode) : Exception
{
    /// <summary>The exit code.</summary>
    public int ExitCode { get; } = exitCode;
}
