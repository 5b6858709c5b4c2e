namespace Tenet.Foundation.Files;

/// <summary>Renames and deletes so that a power cut does not undo it. The build bans the other ways to rename (eng/BannedSymbols.Files.txt).</summary>
internal static class DurableName
{
    /// <summary>Renames a file or a directory; a file at the target is replaced. The content must be durable already.</summary>
    public static void Rename(IFileSystem files, string from, string to) => Rename(files, [(from, to)]);

    /// <summary>Renames several, in order. Nothing slow comes between them, because others may read files that belong together at any time.</summary>
    public static void Rename(IFileSystem files, IReadOnlyList<(string From, string To)> moves)
    {
#pragma warning disable RS0030 // The one place.
        foreach ((string from, string to) in moves)
            files.Rename(from, to);
#pragma warning restore RS0030

        // The new names come first, so that no moment has neither name on the disk.
        foreach (string directory in moves.Select(static move => move.To).Concat(moves.Select(static move => move.From)).Select(ParentOf).Distinct())
            files.SyncDirectory(directory);
    }

    /// <summary>Deletes a file, if it is there.</summary>
    public static void Delete(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return;
        files.DeleteFile(path);
        files.SyncDirectory(ParentOf(path));
    }

    /// <summary>The directory that has the name.</summary>
    public static string ParentOf(string path) => Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) is { Length: > 0 } parent ? parent : ".";
}
