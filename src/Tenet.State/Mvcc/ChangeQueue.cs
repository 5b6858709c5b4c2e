using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Merges the changes that the index has of a few keys into the order of the history. It holds the next change of each key and no keys: the reader
/// finds the key in the record, and asks for the change after it.
/// </summary>
internal sealed class ChangeQueue
{
    /// <summary>Each page of history visits all wanted keys again. This many cost less than reading one page of all records.</summary>
    internal const int KeysMax = 8192;

    /// <summary>Reading a record costs at least as much as visiting so many keys.</summary>
    private const int KeysPerRecord = 16;

    /// <summary>Keys that change more often than once in so many revisions are read with all others.</summary>
    private const int RevisionsPerChangeMin = 8;

    /// <summary>The same for one key. A record costs about twice as much through the index.</summary>
    private const int RevisionsPerChangeOfOneMin = 2;

    // The next change of each key, with the number of changes after it.
    private readonly PriorityQueue<int, StoredRevision> _next = new();
    private readonly ReadView _view;
    private readonly long _until;
    private readonly long _revisions;
    private long _keysLeft;
    private long _changes;

    private ChangeQueue(ReadView view, Revision from, long until)
    {
        (_view, _until) = (view, until);
        _revisions = until - from.Main + 1;
        _keysLeft = Math.Min(_revisions, KeysMax / KeysPerRecord) * KeysPerRecord;
    }

    private long ChangesMax => Math.Max(MvccStore.SliceKeys, _revisions / (_next.Count == 1 ? RevisionsPerChangeOfOneMin : RevisionsPerChangeMin));

    private bool IsCheap => _keysLeft >= 0 && _changes <= ChangesMax;

    /// <summary>Finds the first change of each wanted key from a position up to a revision. The ranges may overlap.</summary>
    /// <returns>Null if reading all records is cheaper, or if the index lacks some.</returns>
    public static ChangeQueue? TryOpen(ReadView view, IReadOnlyList<WantedKeys> wanted, Revision from, long until)
    {
        if (view.RepeatedDeletions.Exists(deletion => deletion.Revision >= from))
            return null;
        ChangeQueue queue = new(view, from, until);
        return wanted.All(keys => queue.TryAdd(KeyRange.Of(keys.Key.Span, keys.RangeEnd.Span), from)) ? queue : null;
    }

    /// <summary>Takes the earliest change. If its key has successors, call <see cref="AddSuccessor"/> before the next call.</summary>
    public bool TryTake(out StoredRevision change, out int successors)
    {
        if (!_next.TryDequeue(out successors, out change))
            return false;

        // A key was added once for each range that contains it.
        while (_next.TryPeek(out _, out StoredRevision other) && other == change)
            _next.Dequeue();
        return true;
    }

    public void AddSuccessor(ReadOnlySpan<byte> key, Revision taken) => AddSlice(KeyRange.Of(key, []), taken with { Sub = taken.Sub + 1 });

    private bool TryAdd(KeyRange range, Revision from)
    {
        while (AddSlice(range, from) is { } next && IsCheap)
            range = range.From(next);
        return IsCheap;
    }

    /// <returns>The key to go on at; null at the end.</returns>
    private byte[]? AddSlice(KeyRange range, Revision from)
    {
        _keysLeft--;
        _view.IndexLock.EnterReadLock();
        try
        {
            if (!range.IsSingle)
                return AddKeysNeedsLock(range, from);
            if (_view.Index.TryFind(range.Start, out KeyEntry entry))
                AddNeedsLock(entry, from);
            return null;
        }
        finally
        {
            _view.IndexLock.ExitReadLock();
        }
    }

    private byte[]? AddKeysNeedsLock(KeyRange range, Revision from)
    {
        // A wide range is given up without a walk.
        if (_view.Index.CountLive(range) > _keysLeft)
            _keysLeft = -1;
        IndexCursor cursor = _view.Index.Scan(range);
        for (int visited = 0; IsCheap && cursor.MoveNext(); visited++)
        {
            if (visited == MvccStore.SliceKeys)
                return cursor.Key.ToArray();
            AddNeedsLock(cursor.Entry, from);
        }

        return null;
    }

    private void AddNeedsLock(in KeyEntry entry, Revision from)
    {
        _keysLeft--;
        if (entry.Newest < from)
            return;
        int first = entry.CountUpTo(from.Main - 1);
        while (entry.RevisionAt(first) < from)
            first++;
        int changes = entry.CountUpTo(_until) - first;
        if (changes <= 0)
            return;
        _changes += changes;
        _next.Enqueue(changes - 1, new StoredRevision(entry.RevisionAt(first), entry.IsDeletionAt(first)));
    }
}
