namespace Tenet.CommandLine;

/// <summary>Describes file errors with the texts of Go and the operating system. The runtime's own texts name its classes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FileProblem
{
    /// <summary>Gets the text for the user.</summary>
    public static string Text(Exception failure) => failure switch
    {
        FileNotFoundException { FileName: { } name } => $"open {name}: no such file or directory",
        DirectoryNotFoundException => $"{Opened(failure.Message)}no such file or directory",
        // A text of the operating system, not one of the runtime.
        UnauthorizedAccessException when !failure.Message.StartsWith("Access to the path", StringComparison.Ordinal) => failure.Message,
        UnauthorizedAccessException when Directory.Exists(Named(failure.Message)) => $"{Opened(failure.Message)}is a directory",
        UnauthorizedAccessException => $"{Opened(failure.Message)}permission denied",
        _ => failure.Message,
    };

    private static string Opened(string message) => Named(message) is { Length: > 0 } path ? $"open {path}: " : "";

    /// <summary>Gets the path from the runtime's message, where it is in quotes; its exceptions have no property for it.</summary>
    private static string? Named(string message)
    {
        int begin = message.IndexOf('\'', StringComparison.Ordinal);
        int end = message.LastIndexOf('\'');
        return end > begin ? message[(begin + 1)..end] : null;
    }
}
