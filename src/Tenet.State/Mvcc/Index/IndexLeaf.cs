using System.Runtime.CompilerServices;
using Tenet.Foundation;

namespace Tenet.State.Mvcc.Index;

/// <summary>Up to <see cref="Capacity"/> keys in order. A key without a history has no object and no reference that the collector must follow.</summary>
internal sealed partial class IndexLeaf
{
    public const int Capacity = 64;

    /// <summary>What an empty leaf takes on the heap.</summary>
    public const int ObjectBytes = 88;

    private LeafKeys _keys = new([], 0);
    private LeafVersions _versions = new();
    private SlotBits _deleted;
    private SlotBits _withHistory;

    // One for each bit of _withHistory, in order.
    private KeyHistory[] _histories = [];

    public int Count => _versions.Count;

    /// <summary>The leaf with the next larger keys; leaves may be empty.</summary>
    public IndexLeaf? Next { get; set; }

    public bool IsFull => Count == Capacity;

    /// <summary>True if a key has a history or is deleted.</summary>
    public bool HasChanges => _deleted.Any || _withHistory.Any;

    /// <summary>Its memory, without that of the histories.</summary>
    public long Bytes => ObjectBytes + _keys.HeapBytes + _versions.HeapBytes + LeafBuffer.HeapBytes(_histories.Length * IntPtr.Size);

    public ref readonly LeafKeys Keys => ref _keys;

    /// <summary>Gets a copy of an entry. It shares the history, so a changed copy must be stored with <see cref="Set"/>.</summary>
    public KeyEntry this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_versions[index], _deleted[index], _withHistory[index] ? _histories[_withHistory.CountBefore(index)] : null);
    }

    /// <summary>Makes a leaf without free space.</summary>
    public static IndexLeaf Of(LeafKeys keys, ReadOnlySpan<KeyEntry> entries)
    {
        IndexLeaf leaf = new() { _keys = keys, _versions = LeafVersions.Of(entries) };
        for (int i = 0; i < entries.Length; i++)
        {
            if (!entries[i].IsLive)
                leaf._deleted[i] = true;
            if (entries[i].History is not null)
                leaf._withHistory[i] = true;
        }

        leaf._histories = leaf._withHistory.Any ? new KeyHistory[leaf._withHistory.Count] : [];
        for (int i = 0, at = 0; at < leaf._histories.Length; i++)
        {
            if (entries[i].History is { } history)
                leaf._histories[at++] = history;
        }

        return leaf;
    }

    public bool HasChangesAt(int index) => _deleted[index] || _withHistory[index];

    public int LiveBefore(int index) => index - _deleted.CountBefore(index);

    /// <summary>Gets the index of the first key in a range, and the index after the last. The range is not a single key.</summary>
    public (int Start, int End) PlacesOf(KeyRange range) =>
        (range.Start.IsEmpty ? 0 : _keys.Find(range.Start).Index, range.IsUnbounded ? Count : _keys.Find(range.End).Index);

    /// <summary>Finds the last revision at which one of its keys was created or deleted.</summary>
    public long LastTurnover()
    {
        long last = 0;
        for (int i = 0; i < Count; i++)
            last = Math.Max(last, _withHistory[i] ? this[i].Turnover : _versions[i].Modified.Main);
        return last;
    }

    public void Set(int index, in KeyEntry entry)
    {
        _versions.Set(index, entry.Last);
        _deleted[index] = !entry.IsLive;
        if (entry.History is null)
            RemoveHistory(index);
        else
            AddHistory(index, entry.History);
    }

    public void Insert(in KeyPlace place, ReadOnlySpan<byte> key, in KeyVersion first)
    {
        Invariant.That(!IsFull, $"a leaf of the key index holds {Count} keys and is asked to take one more");
        _keys.Insert(place, key);
        _versions.Insert(place.Index, first);
        _withHistory.Insert(place.Index);
        _deleted.Insert(place.Index);
    }

    /// <returns>The length of the removed keys.</returns>
    public long Remove(GoneRun run)
    {
        KeyPlace last = _keys.Find(run.LastKey);
        int first = last.Index + 1 - run.Count;
        Invariant.That(last.Found && first >= 0 && LiveBefore(first) == LiveBefore(last.Index + 1), $"only keys that are deleted leave the index");
        for (int index = last.Index; index >= first; index--)
        {
            RemoveHistory(index);
            _withHistory.Remove(index);
            _deleted.Remove(index);
        }

        _versions.Remove(first, run.Count);
        return _keys.Remove(first, run.Count, run.LastKey);
    }

    /// <summary>
    /// Moves the upper keys to a new leaf, to make space at <paramref name="wanted"/>. That is usually half of them. If the new key follows the newest
    /// one, keys seem to come in ascending order. Only the keys after it move then, so that the following ones fill their leaves. The separator is the
    /// shortest key between the two leaves.
    /// </summary>
    public IndexLeaf Split(int wanted, out byte[] separator)
    {
        int index = wanted > Count / 2 && IsNewest(wanted - 1) ? wanted : Count / 2;
        ReadOnlySpan<byte> first = new LeafKeyReader().KeyAt(this, index);
        KeyPlace place = _keys.Find(first);
        separator = SeparatorBefore(place, first);
        Next = new IndexLeaf
        {
            Next = Next,
            _keys = _keys.SplitAt(place, first),
            _versions = _versions.SplitAt(index),
            _histories = _histories.AsSpan(_withHistory.CountBefore(index).._withHistory.Count).ToArray(),
            _deleted = _deleted.SplitAt(index),
            _withHistory = _withHistory.SplitAt(index),
        };
        TrimHistories();
        return Next;
    }

    /// <summary>Adds an empty leaf for a key that is larger than all of this one's.</summary>
    public IndexLeaf Continue(in KeyPlace place, ReadOnlySpan<byte> key, out byte[] separator)
    {
        separator = SeparatorBefore(place, key);
        _keys.Trim(withSpare: false);
        _versions.Trim(withSpare: false);
        return Next = new IndexLeaf { Next = Next };
    }

    /// <summary>Adds the keys of the next leaf, which is then no longer used.</summary>
    public void Absorb(IndexLeaf right)
    {
        Next = right.Next;
        if (right.Count == 0)
            return;
        if (Count == 0)
        {
            (_keys, _versions, _histories) = (right._keys, right._versions, right._histories);
            (_deleted, _withHistory) = (right._deleted, right._withHistory);

            // A spill may still visit the other leaf, which must not see these arrays change.
            (right._keys, right._versions, right._histories, right._withHistory) = (new([], 0), new(), [], default);
            return;
        }

        _keys.Append(right._keys);
        for (int i = 0; i < right.Count; i++)
        {
            _versions.Insert(Count, right._versions[i]);
            Set(Count - 1, right[i]);
        }
    }

    private static byte[] SeparatorBefore(in KeyPlace place, ReadOnlySpan<byte> key) => LeafBuffer.Copy(key[..(place.SharedBefore + 1)], withSpare: false);

    private void AddHistory(int index, KeyHistory history)
    {
        if (_withHistory[index])
            return;
        (int at, int count) = (_withHistory.CountBefore(index), _withHistory.Count);
        if (count == _histories.Length)
            Array.Resize(ref _histories, Math.Clamp(count * 2, Math.Min(2, Count), Count));
        Array.Copy(_histories, at, _histories, at + 1, count - at);
        _histories[at] = history;
        _withHistory[index] = true;
    }

    private void RemoveHistory(int index)
    {
        if (!_withHistory[index])
            return;
        _withHistory[index] = false;
        (int at, int count) = (_withHistory.CountBefore(index), _withHistory.Count);
        Array.Copy(_histories, at + 1, _histories, at, count - at);
        _histories[count] = null!;
        if (count <= _histories.Length / 4)
            TrimHistories();
    }

    private void TrimHistories() => _histories = _histories.AsSpan(0, _withHistory.Count).ToArray();

    private bool IsNewest(int index)
    {
        Revision modified = _versions[index].Modified;
        for (int i = 0; i < Count; i++)
        {
            if (_versions[i].Modified > modified)
                return false;
        }

        return true;
    }
}
