namespace Tenet.Ctl.Processes;

/// <summary>The exit code of a child process, and an error message if it is not 0.</summary>
internal readonly record struct ChildResult(int ExitCode, string? Problem);
