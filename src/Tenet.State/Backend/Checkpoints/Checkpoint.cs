using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>
/// The summaries of all records of the history, in a file beside a large database (docs/spec/checkpoint.md). A start reads it in place of the database.
/// It is derived: after any failure it is dropped, the member goes on, and the next start builds it again.
/// </summary>
/// <remarks>
/// Each commit first appends its changes here, and then names the file's length and checksum in its meta page. So after a crash at any moment, the
/// database either names a part of this file that has exactly its records, or nothing that this file has. The backend's <c>_commitGate</c> protects it.
/// </remarks>
internal sealed class Checkpoint(IFileSystem files, CheckpointOptions options) : IDisposable
{
    /// <summary>An unreadable sector ends the process without a trace, again and again. Only a start that reads everything finds it, and can heal.</summary>
    private const int CrashesMax = 3;

    /// <summary>A rewrite reads this multiple of what a commit adds, so that it catches up.</summary>
    private const int RewriteFactor = 4;

    private const string DroppedLine = "dropped the checkpoint; the next start reads the whole database";

    private CheckpointFile? _file;
    private CheckpointFile? _next;
    private CheckpointRewrite? _rewrite;
    private bool _isDropped;
    private int _starts;

    /// <summary>Receives a deleted file, to free its space in steps.</summary>
    public Action<IFile> Discard { get; set; } = static file => file.Dispose();

    /// <summary>What the next commit must store; null without a checkpoint.</summary>
    public byte[]? Note => _file is null ? null : new CheckpointNote(_file.End, Volatile.Read(ref _starts)).ToBytes();

    /// <summary>Gives a database that was just opened its free pages: from its page map if the checkpoint fits it, or else from a scan.</summary>
    /// <exception cref="Foundation.CorruptionException">The database is damaged.</exception>
    public void Open(BoltDatabase database)
    {
        (_isDropped, _starts) = (false, 0);
        Delete(options.NextPath);
        if (database.Size < options.DatabaseBytesMin)
        {
            Delete(options.Path);
            database.ScanPages();
        }
        else if (Load(database) is { } reason)
        {
            options.Log.Info("reading the whole database to build its checkpoint", new LogField("reason", reason), new LogField("size-bytes", database.Size));
            Rebuild(database);
        }
        else if (_starts > CrashesMax)
        {
            // The checkpoint stays. Its checksums are the only ones of the records in a page that has none.
            options.Log.Info($"verifying the whole database, because the member has not stopped in order after any of its last {CrashesMax} starts");
            database.VerifyPages();
            _starts = 0;
        }

        Delete(options.UnsortedPath);
        Delete(options.DroppedPath);
    }

    /// <summary>Has the database that was opened name the checkpoint.</summary>
    public void Begin(BoltDatabase database) => DropOnFailure(() => CommitNote(database));

    /// <summary>Reads the summaries of the committed state; null without a checkpoint.</summary>
    public LiveSummaries? Read() => _file?.Read();

    /// <summary>Makes the changes of a batch durable here. The database has not got them yet.</summary>
    public void Add(BoltDatabase database, BatchView batch)
    {
        if (_isDropped || (_file is null && database.Size < options.DatabaseBytesMin))
            return;
        DropOnFailure(() =>
        {
            if (_file is null)
                Create(next => AddRecords(database, next));
            else if (!files.FileExists(options.Path))
                throw new IOException("its file was deleted");
            long before = _file!.End.Offset;
            AddBatch(batch, _file, database.Path);
            _file.Flush();
            Rewrite(options.StepBytes + RewriteFactor * (_file.End.Offset - before));
        });
    }

    /// <summary>Commits only the note, to a database that has the checkpoint's records.</summary>
    /// <exception cref="IOException">The commit failed.</exception>
    public void CommitNote(BoltDatabase database)
    {
        if (Note is not { } note)
            return;
        using BoltWriteTransaction transaction = database.BeginWrite();
        transaction.Note = note;
        transaction.Commit();
    }

    /// <summary>The next note says that the database did not cause the earlier crashes. Returns false if there were none. Any thread.</summary>
    public bool ForgetCrashes() => Interlocked.Exchange(ref _starts, 0) > 0;

    /// <summary>Deletes the checkpoint, and keeps none until <see cref="Open"/>.</summary>
    /// <param name="reason">For the log; null for no line.</param>
    public void Drop(string? reason)
    {
        if (reason is not null && _file is not null)
            options.Log.Warn(DroppedLine, new LogField("reason", reason));
        Dispose();
        Delete(options.NextPath);
        Delete(options.Path);
    }

    /// <summary>Drops the checkpoint, but leaves its file under another name until the database has been read without damage.</summary>
    public void SetAside(string? reason)
    {
        FailureOf(() =>
        {
            if (files.FileExists(options.Path))
                DurableName.Rename(files, options.Path, options.DroppedPath);
        });
        Drop(reason);
    }

    public void Dispose()
    {
        _file?.Dispose();
        _next?.Dispose();
        (_file, _next, _rewrite, _isDropped) = (null, null, null, true);
    }

    /// <returns>What went wrong; null if nothing did.</returns>
    private static string? FailureOf(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }

    private static void AddRecords(BoltDatabase database, CheckpointFile target)
    {
        using BoltReadTransaction read = database.BeginRead();
        if (read.Bucket(BucketNames.Of(Bucket.Key))?.Cursor() is not { } records)
            return;
        for (bool exists = records.First(); exists; exists = records.Next())
            target.Add(RecordSummary.Of(records.Key, records.Value, database.Path));
        database.UnmapReadPages();
    }

    private static void AddBatch(BatchView batch, CheckpointFile target, string databasePath)
    {
        Span<byte> key = stackalloc byte[Revision.TombstoneKeyLength];
        foreach (ref readonly LogRecord record in batch.Log)
            target.Add(RecordSummary.Of(key[..record.Key.Write(key)], record.Value.Span, databasePath, record.Checksum));
        target.Remove(batch.Deleted);
    }

    /// <returns>Why the checkpoint cannot be used; null if it is in use.</returns>
    private string? Load(BoltDatabase database) => FailureOf(() =>
    {
        if (!files.FileExists(options.Path))
            throw new IOException("there is no checkpoint");
        if (!database.TryUseMap(Load))
            throw new IOException("the database names no checkpoint; another program or version may have written it");
        options.Log.Info("loaded the checkpoint", new LogField("path", options.Path), new LogField("size-bytes", _file!.End.Offset));
    });

    private bool Load(byte[] stored)
    {
        if (CheckpointNote.Read(stored) is not { } note)
            return false;
        _file = new CheckpointFile(files, files.Open(options.Path, FileOpenMode.Existing, FileAccess.ReadWrite), options);
        _file.Load(note.End);
        _starts = note.Starts + 1;
        return true;
    }

    private void Rebuild(BoltDatabase database)
    {
        SetAside(reason: null);
        _isDropped = false;
        using LeafSorter leaves = new(files, options, database.Path);
        database.ScanPages(leaves);
        Delete(options.DroppedPath);
        DropOnFailure(() => Create(leaves.HasLeaves ? leaves.CopyTo : next => AddRecords(database, next)));
    }

    private void Create(Action<CheckpointFile> fill)
    {
        _next = CheckpointFile.Create(files, options.NextPath, options);
        fill(_next);
        _next.Flush();
        UseNext();
    }

    private void Rewrite(long bytes)
    {
        if (_rewrite is null && !_file!.IsWorthRewriting)
            return;
        _next ??= CheckpointFile.Create(files, options.NextPath, options);
        _rewrite ??= new CheckpointRewrite(_file!, _next);
        bool isDone = _rewrite.Step(bytes);
        _next.Flush();
        if (isDone)
            UseNext();
    }

    /// <summary>The database names the old file until its next commit. A crash before that costs one slow start.</summary>
    private void UseNext()
    {
        // Windows renames nothing onto an open file.
        Delete(options.Path);
        DurableName.Rename(files, options.NextPath, options.Path);
        if (_file is not null)
            Discard(_file.File);
        (_file, _next, _rewrite) = (_next, null, null);
    }

    private void DropOnFailure(Action work)
    {
        if (FailureOf(work) is not { } reason)
            return;
        options.Log.Warn(DroppedLine, new LogField("reason", reason));
        Drop(reason: null);
    }

    /// <summary>A file that stays does no harm: only content that the database names is used.</summary>
    private void Delete(string path) => FailureOf(() =>
    {
        if (files.FileExists(path))
            files.DeleteFile(path);
    });
}
