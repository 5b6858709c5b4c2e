using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.State.Backends.Checkpoints;

namespace Tenet.State.Backends;

/// <content>The checkpoint, with which a large database opens without being read (docs/spec/checkpoint.md).</content>
public sealed partial class Backend
{
    private readonly Checkpoint? _checkpoint;

    /// <summary>Makes the next start read and verify the whole database. Waits for a running commit.</summary>
    internal void DropCheckpoint(string? reason)
    {
        lock (_commitGate)
        {
            // A closed backend has given up the lock of the directory.
            if (!_disposed)
                _checkpoint?.SetAside(reason);
        }
    }

    /// <summary>Notes that the database does not make the member crash: all of it could be read, or the member stops in order. Waits for the disk.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    internal void ForgetCrashes()
    {
        if (_checkpoint?.ForgetCrashes() != true)
            return;
        lock (_commitGate)
        {
            if (_failure is null)
                _checkpoint.CommitNote(_database);
        }
    }

    /// <returns>Null if there is no checkpoint, or if the history has changes that are not committed.</returns>
    internal LiveSummaries? ReadCheckpoint()
    {
        lock (_commitGate)
            return _sealed is null && _open.View() is { LogCount: 0, Deleted: [] } ? _checkpoint?.Read() : null;
    }

    private static BoltDatabase OpenDatabase(IFileSystem files, string path, BackendOptions options, Checkpoint? checkpoint)
    {
        BoltDatabase database = BoltDatabase.Open(files, path, BoltOptionsOf(options) with { DefersScan = checkpoint is not null });
        try
        {
            checkpoint?.Open(database);

            // A start reads no page of a database that names its checkpoint, so that comes last.
            options.Protection?.Run(files, database, areRecordsRead: checkpoint?.Note is not null);
            checkpoint?.Begin(database);
            return database;
        }
        catch
        {
            checkpoint?.Dispose();
            database.Dispose();
            throw;
        }
    }

    private void Discard(IFile file)
    {
        if (TakesReplaced is { } takes)
            takes(file);
        else
            file.Dispose();
    }
}
