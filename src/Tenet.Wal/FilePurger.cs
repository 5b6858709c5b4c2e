using Tenet.Foundation.Files;

namespace Tenet.Wal;

/// <summary>Deletes the oldest of numbered files (docs/spec/storage.md, 1.2). The owner decides when.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FilePurger
{
    /// <summary>Deletes all but the newest files with the given suffix, oldest first. Names are in the order of age. Only numbered ones count.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="directory">The directory.</param>
    /// <param name="suffix">The suffix: <c>wal</c>, <c>snap</c>, <c>snap.db</c>.</param>
    /// <param name="keep">The number of files to keep; 0 keeps all.</param>
    /// <param name="needsLock">True to delete only files that can be locked. The first one that is locked ends the operation.</param>
    /// <param name="takes">
    /// Receives each locked file, deleted but still open. The file is not closed here, because closing the last handle frees all its space
    /// at once.
    /// </param>
    /// <exception cref="IOException">A file could not be deleted.</exception>
    public static PurgeResult Purge(IFileSystem files, string directory, string suffix, int keep, bool needsLock, Action<IFile>? takes = null)
    {
        List<string> removed = new();
        if (keep == 0)
            return new PurgeResult(removed, null);

        List<string> names = [.. files.List(directory).Where(name => IsNumbered(name, suffix))];
        for (int i = 0; i < names.Count - keep; i++)
        {
            string path = $"{directory}/{names[i]}";
            if (!needsLock)
            {
                files.DeleteFile(path);
            }
            else
            {
                IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.ReadWrite);
                bool isTaken = false;
                try
                {
                    if (!file.TryLock(FileLockKind.OpenFileDescription))
                        return new PurgeResult(removed, path);
                    files.DeleteFile(path);
                    if (takes is not null)
                    {
                        takes(file);
                        isTaken = true;
                    }
                }
                finally
                {
                    if (!isTaken)
                        file.Dispose();
                }
            }

            removed.Add(path);
        }

        return new PurgeResult(removed, null);
    }

    /// <summary>Other programs have such suffixes too: SQLite's <c>app.db-wal</c>, for example.</summary>
    private static bool IsNumbered(string name, string suffix)
    {
        string ending = "." + suffix.TrimStart('.');
        return name.Length > ending.Length && name.EndsWith(ending, StringComparison.Ordinal) && name[..^ending.Length].All(static each => char.IsAsciiHexDigit(each) || each == '-');
    }
}
