namespace Tenet.CommandLine;

/// <summary>The command line is invalid. The error is followed by the command's usage, and the exit code is 1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UsageException(string message) : Exception(message);
