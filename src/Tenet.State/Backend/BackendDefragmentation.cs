using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>
/// A defragmentation (docs/spec/storage.md, 6.8, without its pause). <see cref="Step"/> copies a view of the file into a new file, and then copies
/// later changes in rounds, each from a newer view. When little is left, <see cref="Switch()"/> copies the rest between two commits and renames the
/// copy over the file.
/// </summary>
/// <remarks>
/// <para>
/// One thread runs the steps, the switch and the disposal; it need not be the committing thread. Reads, writes and commits continue. Every commit of
/// the copy is synced, so the switch only has to make the rename durable. The file with the database's name always contains all commits: the old one
/// until the rename, the new one after it. Leftovers of a crash are removed at the next opening.
/// </para>
/// <para>Disposing it before the switch changes nothing. After the switch it closes the old file, which may take a while.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BackendDefragmentation : IDisposable
{
    /// <summary>The maximum number of operations left for the switch, which take some milliseconds.</summary>
    private const int RestOperationsMax = 1_000;

    /// <summary>The maximum number of bytes left for the switch.</summary>
    private const long RestBytesMax = 1 << 20;

    /// <summary>After so many rounds the switch is tried with a rest of any size, because writes are as fast as the copy.</summary>
    private const int RoundsMax = 64;

    /// <summary>A large rest is copied in steps of so many times the small one. The switch can give way after each.</summary>
    private const int RestStepFactor = 4;

    private const double FillPercent = 0.9;

    private readonly Backend _backend;
    private readonly BoltDatabase _copy;
    private readonly BoltCopy _first;
    private readonly DefragmentationSpace _space;
    private readonly string _path;
    private CommittedState _view;
    private MissedChanges _missed = new();
    private MissedChanges? _round;
    private byte[] _lastRecord = [];
    private bool _firstIsDone;
    private bool _changesAreCopied;
    private bool _hasSwitched;
    private bool _isDisposed;
    private int _rounds;
    private volatile bool _isObsolete;

    internal BackendDefragmentation(Backend backend, CommittedState view, BoltDatabase copy, DefragmentationSpace space)
    {
        _space = space;
        _backend = backend;
        _view = view;
        _copy = copy;
        _path = copy.Path;
        _first = new BoltCopy(view.Transaction, copy, FillPercent);
    }

    /// <summary>True if the file was replaced or closed, or a compaction could not wait, so that this copy is useless.</summary>
    public bool IsObsolete => _isObsolete;

    /// <summary>
    /// Copies more of what is missing, in one durable transaction. Must not be called when the copy is obsolete.
    /// </summary>
    /// <param name="operations">The maximum number of records.</param>
    /// <param name="bytes">The number of bytes after which the step ends.</param>
    /// <returns>False if so little is left that the switch can begin.</returns>
    /// <exception cref="IOException">The copy cannot be written, or would fill the disk. The file has not changed.</exception>
    public bool Step(int operations, long bytes)
    {
        if (!_firstIsDone)
        {
            _space.Take(_view.Transaction, bytes);
            _firstIsDone = !_first.Step(operations, bytes);
            if (_firstIsDone)
                _lastRecord = LastRecord(_view);
            return true;
        }

        if (_round is null && !TryBeginRound())
            return false;
        _space.Take(_view.Transaction, bytes);
        if (!CopyRound(operations, bytes))
            _round = null;
        return true;
    }

    /// <summary>Copies the rest and replaces the file by the copy, between two commits. Reads and writes continue.</summary>
    /// <returns>False if the copy is obsolete. Nothing has changed then.</returns>
    /// <exception cref="IOException">
    /// The switch failed. Either the file has not changed, or the backend is unusable and the member must stop.
    /// </exception>
    public bool Switch() => Switch(CancellationToken.None);

    /// <summary>As <see cref="Switch()"/>. Once <paramref name="awaited"/> fires, it leaves a large rest to further steps, and returns false.</summary>
    internal bool Switch(CancellationToken awaited) => _backend.Switch(this, awaited);

    /// <summary>Cancels the defragmentation if it has not switched, and releases the files that are not needed.</summary>
    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        _backend.Forget(this);
        _view.Release();
        if (_hasSwitched)
            return;
        _copy.Dispose();
        _backend.RemoveCopy(_path);
    }

    /// <summary>The copy's database.</summary>
    internal BoltDatabase Copy => _copy;

    /// <inheritdoc cref="DefragmentationSpace.StepThatFits"/>
    internal long StepThatFits(long bytes) => _space.StepThatFits(bytes);

    /// <summary>Records a committed batch. Called under the backend's commit lock.</summary>
    internal void OnCommitted(SealedBatch batch)
    {
        if (!_isObsolete)
            _missed.Add(batch);
    }

    internal void BecomeObsolete() => _isObsolete = true;

    /// <summary>Records that the copy is now the backend's file, which this object must not close.</summary>
    internal void OnSwitched() => _hasSwitched = true;

    /// <summary>Copies everything that is missing. Called under the backend's commit lock, so that no commit is missed.</summary>
    /// <returns>False if it has given way.</returns>
    internal bool TryCopyRest(CommittedState current, CancellationToken awaited)
    {
        Invariant.That(_firstIsDone && _round is null, $"a copy of the file is switched to before it is complete");
        TakeView(current);
        _round = _missed;
        _missed = new MissedChanges();
        if (_round.IsEmpty)
            return true;

        // A small rest may use the reserve: commits wait meanwhile, and the switch frees the old file.
        if (_round.Bytes > RestBytesMax)
            _space.Take(_view.Transaction, _round.Bytes);
        while (CopyRound(RestStepFactor * RestOperationsMax, RestStepFactor * RestBytesMax))
        {
            if (awaited.IsCancellationRequested)
                return false;
        }

        return true;
    }

    private static byte[] LastRecord(CommittedState view)
    {
        BoltCursor? cursor = view.Bucket(Bucket.Key)?.Cursor();
        return cursor?.Last() == true ? cursor.Key.ToArray() : [];
    }

    private bool TryBeginRound()
    {
        CommittedState? current = _backend.TakeMissed(() =>
        {
            if (_missed is { Operations: <= RestOperationsMax, Bytes: <= RestBytesMax } || _rounds == RoundsMax)
                return false;
            _round = _missed;
            _missed = new MissedChanges();
            return true;
        });
        if (current is null)
            return false;
        _rounds++;
        _view.Release();
        _view = current;
        return true;
    }

    private void TakeView(CommittedState current)
    {
        current.Acquire();
        _view.Release();
        _view = current;
    }

    /// <returns>True if records of this round are left.</returns>
    private bool CopyRound(int operations, long bytes)
    {
        using BoltWriteTransaction transaction = _copy.BeginWrite();
        if (!_changesAreCopied)
            CopyChanges(transaction, _round!);
        bool more = CopyNewRecords(transaction, operations, bytes);
        transaction.Commit();
        _changesAreCopied = more;
        return more;
    }

    /// <summary>Copies the current records of all keys that have changed, whatever the changes were. Repeating it is harmless.</summary>
    private void CopyChanges(BoltWriteTransaction transaction, MissedChanges round)
    {
        for (int i = 0; i < BucketNames.Count; i++)
        {
            if (round.Changed((Bucket)i) is not { } changed)
                continue;
            BoltBucket target = transaction.CreateBucketIfMissing(BucketNames.Of((Bucket)i));
            BoltBucket? source = _view.Bucket((Bucket)i);
            foreach (byte[] key in changed)
            {
                if (source != null && source.TryGet(key, out ReadOnlySpan<byte> value))
                    target.Put(key, value);
                else
                    target.Delete(key);
            }
        }

        if (round.Deleted.Count == 0)
            return;
        BoltBucket records = transaction.CreateBucketIfMissing(BucketNames.Of(Bucket.Key));
        Span<byte> bytes = stackalloc byte[Revision.TombstoneKeyLength];
        foreach (StoredRevision deleted in round.Deleted)
            records.Delete(bytes[..deleted.Write(bytes)]);
    }

    private bool CopyNewRecords(BoltWriteTransaction transaction, int operations, long bytes)
    {
        if (_view.Bucket(Bucket.Key)?.Cursor() is not { } cursor)
            return false;
        bool any = cursor.Seek(_lastRecord);
        if (any && cursor.Key.SequenceEqual(_lastRecord))
            any = cursor.Next();
        if (!any)
            return false;
        BoltBucket target = transaction.CreateBucketIfMissing(BucketNames.Of(Bucket.Key));
        target.FillPercent = FillPercent;
        for (; any && operations > 0 && bytes > 0; any = cursor.Next())
        {
            target.Put(cursor.Key, cursor.Value);
            operations--;
            bytes -= cursor.Key.Length + cursor.Value.Length;
            _lastRecord = cursor.Key.ToArray();
        }

        return any;
    }
}
