namespace Tenet.CommandLine;

/// <summary>The exit codes of tools (docs/spec/api.md, 9.1).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ExitCode
{
    /// <summary>The command succeeded.</summary>
    public const int Success = 0;

    /// <summary>A request was refused, or a command or flag is unknown.</summary>
    public const int Error = 1;

    /// <summary>No client could be created.</summary>
    public const int BadConnection = 2;

    /// <summary>The data on standard input is malformed.</summary>
    public const int InvalidInput = 3;

    /// <summary>The value of a flag is not supported.</summary>
    public const int BadFeature = 4;

    /// <summary>The server ended a stream that should have continued.</summary>
    public const int Interrupted = 5;

    /// <summary>Reading or writing failed.</summary>
    public const int InputOutput = 6;

    /// <summary>Arguments are missing or wrong.</summary>
    public const int BadArguments = 128;
}
