namespace Tenet.Foundation.Files;

/// <summary>Creates directories that survive a power failure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DurableDirectory
{
    /// <summary>
    /// Creates a directory with its missing parents, and makes all their names durable. Otherwise later files could be lost together with a
    /// directory's name.
    /// </summary>
    /// <exception cref="IOException">The directory cannot be created.</exception>
    public static void Create(IFileSystem files, string directory)
    {
        Stack<string> made = new();
        for (string? path = Path.TrimEndingDirectorySeparator(directory); !string.IsNullOrEmpty(path) && !files.DirectoryExists(path); path = Path.GetDirectoryName(path))
            made.Push(path);
        if (made.Count == 0)
            return;
        files.CreateDirectory(directory);
        foreach (string path in made)
            files.SyncDirectory(DurableName.ParentOf(path));
    }
}
