using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.State.Backends;

/// <content>
/// Replaces the file with a leader's snapshot (docs/spec/consensus.md, 3.4). Until the rename, the old file has the database's name and the received
/// file has another; after it, only the complete received file exists. Open reads, including images being streamed, continue on the old file, which
/// is closed when the last of them ends.
/// </content>
public sealed partial class Backend
{
    /// <summary>
    /// Opens a database that a leader has sent, to read it before it replaces this one. Dispose it to close it. This does not replace
    /// anything.
    /// </summary>
    /// <param name="receivedPath">The received file.</param>
    /// <param name="index">The index of the snapshot that it belongs to.</param>
    /// <exception cref="CorruptionException">
    /// The file cannot be read, or does not contain everything up to the snapshot's index.
    /// </exception>
    /// <exception cref="IOException">The file is missing, or the disk failed.</exception>
    internal Backend OpenReceived(string receivedPath, ulong index)
    {
        if (!_files.FileExists(receivedPath))
            throw new FileNotFoundException($"failed to find database snapshot file {receivedPath} (snap: snapshot file doesn't exist)", receivedPath);

        // The received database builds its checkpoint in the place of this one's, which no start will need again.
        DropCheckpoint(reason: null);
        Backend received = Open(_files, receivedPath, _options);
        if (received.ConsistentIndex >= index)
            return received;
        ulong found = received.ConsistentIndex;
        received.Dispose();
        throw new CorruptionException(receivedPath, 0, $"a database with everything up to index {index}, as its snapshot says", $"index {found}");
    }

    /// <summary>
    /// Replaces the backend's file by a received database that was checked with <see cref="OpenReceived"/>. Uncommitted data is dropped,
    /// because the received database contains it. Apply thread, between entries.
    /// </summary>
    /// <param name="receivedPath">The received file in the directory of the backend's file. It must not be open.</param>
    /// <param name="atOnce">
    /// Receives the action that makes the new file visible to reads. It must call it exactly once, together with all other changes of the
    /// same moment, without I/O.
    /// </param>
    /// <exception cref="IOException">The disk failed; the member must stop.</exception>
    internal void Replace(string receivedPath, Action<Action> atOnce)
    {
        lock (_commitGate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            ThrowIfFailed();

            // A running defragmentation copies the old file. Its owner notices that it is obsolete and disposes it.
            _defragmentation?.BecomeObsolete();
            _defragmentation = null;
            try
            {
                FileReplacement.Replace(_files, receivedPath, _path);
                _files.SyncDirectory(System.IO.Path.GetDirectoryName(_path)!);
                BoltDatabase database = OpenDatabase(_files, _path, _options, _checkpoint);
                _committed.CloseDatabaseWithIt(TakesReplaced);
                CommittedState next = new(database);
                EntryId lastApplied = ReadLastApplied(next);
                CommittedState? previous = null;
                atOnce(() => previous = Exchange(database, next, lastApplied));
                Invariant.That(previous != null, $"the file was replaced and reads were not told");
                previous.Release();
            }
            catch (Exception e)
            {
                _failure = e;
                throw;
            }
        }
    }

    private CommittedState Exchange(BoltDatabase database, CommittedState next, EntryId lastApplied)
    {
        lock (_gate)
        {
            CommittedState previous = _committed;
            _committed = next;
            _database = database;
            _open = NewBatch(before: null);
            _records = null;

            // A later commit of the sealed batch does nothing.
            if (_sealed is { } dropped)
                dropped.IsCommitted = true;
            Volatile.Write(ref _sealed, null);
            _lastApplied = lastApplied;
            Volatile.Write(ref _committedIndex, lastApplied.Index);
            return previous;
        }
    }
}
