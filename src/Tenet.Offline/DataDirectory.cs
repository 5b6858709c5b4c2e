using Tenet.Foundation.Files;
using Tenet.Wal;

namespace Tenet.Offline;

/// <summary>The directories of a member (docs/spec/storage.md, 1.1).</summary>
/// <param name="Root">The data directory.</param>
/// <param name="Wal">The directory of the write-ahead log.</param>
internal sealed record DataDirectory(string Root, string Wal)
{
    /// <summary>Gets the directories of a member.</summary>
    /// <param name="root">The data directory.</param>
    /// <param name="wal">The directory of the write-ahead log; empty for the one inside the data directory.</param>
    public static DataDirectory Of(string root, string wal = "") => new(root, wal.Length > 0 ? wal : Path.Combine(root, "member", "wal"));

    public string Member => Path.Combine(Root, "member");

    public string Snapshots => Path.Combine(Member, "snap");

    public string Database => Path.Combine(Snapshots, "db");

    /// <summary>The <c>member</c> directory, under any name, whose own database a file is; null for a copy elsewhere.</summary>
    public static string? MemberOf(string database)
    {
        string? snapshots = Path.GetDirectoryName(Path.GetFullPath(database));
        return Path.GetFileName(database) == "db" && Path.GetFileName(snapshots) == "snap" ? Path.GetDirectoryName(snapshots) : null;
    }

    /// <summary>The directory of a database's log: the named one, or else that beside it; null if there is none.</summary>
    /// <exception cref="OfflineException">The named directory has no log.</exception>
    public static string? LogOf(IFileSystem files, string database, string named)
    {
        if (named.Length > 0)
            return WriteAheadLog.Exists(files, named) ? named : throw new OfflineException($"{named} has no write-ahead log. Give the member's --wal-dir, and check that its disk is mounted");
        string? beside = MemberOf(database) is { } member ? Path.Combine(member, "wal") : null;
        return beside is not null && WriteAheadLog.Exists(files, beside) ? beside : null;
    }

    /// <exception cref="OfflineException">The file does not exist; the message is that of etcd's tools.</exception>
    public static void RequireFile(IFileSystem files, string path)
    {
        if (!files.FileExists(path) && !files.DirectoryExists(path))
            throw new OfflineException($"stat {path}: no such file or directory");
    }
}
