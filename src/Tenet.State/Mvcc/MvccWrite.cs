using Tenet.Foundation;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// A write transaction. All its changes have one revision (docs/spec/storage.md, 6.5). It must not fail half-way: an exception stops the
/// member. Readers see the changes after it has ended, its own reads immediately.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MvccWrite : IDisposable
{
    /// <summary>A write with more changes passes them to its observer in parts.</summary>
    internal const int PartEvents = 4096;

    private readonly MvccStore _store;
    private readonly List<MvccEvent> _events = [];
    private long _start;
    private long _changes;
    private OperationCounts _counts;
    private bool _isOpen;

    internal MvccWrite(MvccStore store) => _store = store;

    /// <summary>The revision that reads in this transaction see: the current one, plus one after the first change.</summary>
    public long Revision => _changes == 0 ? _start : _start + 1;

    /// <summary>The position of its next change. A read before it sees the changes so far.</summary>
    internal Revision Position => new(_start + 1, _changes);

    /// <summary>Puts a key and attaches it to the lease (0: to none), which must exist.</summary>
    /// <returns>The transaction's revision.</returns>
    public long Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease) => Put(key, value, lease, lastingValue: default);

    /// <summary>Deletes the keys of a range in order. An empty end means a single key, a single zero byte means no upper limit.</summary>
    /// <returns>The number of deleted keys.</returns>
    public long DeleteRange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        _counts.Deletes++;
        KeyRange range = KeyRange.Of(key, rangeEnd);
        if (range.IsSingle)
            return Delete(key) ? 1 : 0;
        long before = _changes;
        while (true)
        {
            using RangeFindings findings = _store.FindSlice(view: null, new RangeQuery { Range = range, WithKeys = true, Before = Position });
            for (int i = 0; i < findings.Count; i++)
                Delete(findings.KeyAt(i));
            if (findings.Next is not { } next)
                return _changes - before;
            range = range.From(next);
        }
    }

    /// <summary>Makes the changes visible and passes them to the observer.</summary>
    public void Dispose()
    {
        if (!_isOpen)
            return;
        _isOpen = false;
        _store.Metrics?.Add(_counts);
        if (_changes == 0)
            return;
        bool isInParts = _changes > _events.Count;
        if (isInParts)
            PassPart();
        _store.Publish(_start + 1, isInParts ? null : _events);
        _events.Clear();
    }

    internal bool IsOpen => _isOpen;

    internal void Begin(long currentRevision)
    {
        Invariant.That(!_isOpen, $"a write transaction is still open");
        _isOpen = true;
        _start = currentRevision;
        _changes = 0;
        _counts = default;
    }

    /// <summary>Puts a key. Unless <paramref name="lastingValue"/> is empty, it is the value in memory that never changes, which the event may keep.</summary>
    internal long Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease, ReadOnlyMemory<byte> lastingValue)
    {
        _counts.Puts++;
        _counts.PutBytes += key.Length + value.Length;
        Add(_store.WritePut(Position, key, value, lease, lastingValue));
        return Revision;
    }

    /// <summary>Counts a read at this position. Its records may be loaded later.</summary>
    internal void CountRead() => _counts.Reads++;

    private bool Delete(ReadOnlySpan<byte> key)
    {
        if (_store.WriteDelete(Position, key) is not { } deletion)
            return false;
        Add(deletion);
        return true;
    }

    private void Add(MvccEvent change)
    {
        if (_events.Count == PartEvents && _store.Observer is null or ILargeWriteObserver)
            PassPart();
        _events.Add(change);
        _changes++;
    }

    private void PassPart()
    {
        (_store.Observer as ILargeWriteObserver)?.WritingPart(_events);
        _events.Clear();
    }
}
