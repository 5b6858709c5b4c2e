using Tenet.Bolt.Inspection;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Offline.Snapshots;
using Tenet.State.Backends.Checkpoints;

namespace Tenet.Offline.Salvage;

/// <summary>The files that a salvage reads. All are opened only for reading, and a shared lock keeps the member from starting.</summary>
internal sealed class SalvageSource(IFileSystem files) : IDisposable
{
    private readonly List<IFile> _open = [];
    private string? _member;

    public string DatabasePath { get; private set; } = "";

    public bool IsSnapshot { get; private set; }

    public FoundDatabase Database { get; private set; } = null!;

    /// <summary>Null without a log.</summary>
    public string? LogDirectory { get; private set; }

    /// <summary>The entries after those of the database; null without a log.</summary>
    public MemberLog? Log { get; private set; }

    /// <exception cref="OfflineException">There is nothing to read, or the member runs.</exception>
    public void Open(SalvageOptions options)
    {
        DataDirectory.RequireFile(files, options.Source);
        bool isDirectory = files.DirectoryExists(options.Source);
        string database = isDirectory ? DatabaseIn(options.Source) : options.Source;
        _member = DataDirectory.MemberOf(database);
        LogDirectory = DataDirectory.LogOf(files, database, options.WalDirectory);
        if (isDirectory && LogDirectory is null)
        {
            throw new OfflineException(files.FileExists(database)
                ? $"{options.Source} has no write-ahead log. Give its directory as --wal-dir. If it is lost, salvage {database} instead of the directory"
                : $"{options.Source} is no data directory: it has no database and no write-ahead log");
        }

        Read(database);
        if (Log?.ReceivedIn(Path.GetDirectoryName(Path.GetFullPath(database))!, Database.Applied.Index) is { } received)
            Read(received);
    }

    public PastEntries? OpenPast() => _member is null || Log is null ? null : PastEntries.Open(files, _member, LogDirectory!, Log.Owner.ClusterID);

    /// <returns>False if there is no checkpoint of exactly this state.</returns>
    public bool TryConfirm(FoundHistory history)
    {
        if (_member is null || Database.Note is null || CheckpointNote.Read(Database.Note) is not { } note)
            return false;
        CheckpointOptions options = new(Path.Combine(_member, CheckpointOptions.FileName), 0, NoLog.Instance);
        return TryWith(options.Path) || TryWith(options.DroppedPath);

        bool TryWith(string path)
        {
            try
            {
                using CheckpointFile checkpoint = new(files, files.Open(path, FileOpenMode.Existing, FileAccess.Read), options);
                checkpoint.Verify(note.End);
                history.Confirm(checkpoint.Read());
                return true;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    public void Dispose() => _open.ForEach(static file => file.Dispose());

    /// <summary>A <c>member</c> directory that was set aside is a source too.</summary>
    private string DatabaseIn(string directory) =>
        files.DirectoryExists(Path.Combine(directory, "snap")) ? Path.Combine(directory, "snap", "db") : DataDirectory.Of(directory).Database;

    private void Read(string path)
    {
        IFile? file = files.FileExists(path) ? files.Open(path, FileOpenMode.Existing, FileAccess.Read) : null;
        if (file is not null)
            _open.Add(file);
        if (file?.TryLock(FileLockKind.Flock, exclusive: false) == false)
            throw new OfflineException($"a running member uses {path}. Stop it, and repeat this command");
        (DatabasePath, IsSnapshot) = (path, file is not null && SnapshotRestore.HasChecksum(file));
        Database = FoundDatabase.In(new DamagedFile(file), IsSnapshot);
        Log = LogDirectory is null ? null : new MemberLog(files, LogDirectory, Database.Applied);
    }
}
