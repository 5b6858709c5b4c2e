using System.Buffers.Binary;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// An inner node of the index. Child i contains the keys from separator i−1 (inclusive) to separator i. The number of live keys below each
/// child is stored beside it, with the revision since which that number holds.
/// </summary>
internal sealed class IndexBranch
{
    public const int Capacity = 64;

    /// <summary>What a branch and its five arrays take on the heap, without the separators.</summary>
    public const int Bytes = 72 + 5 * 24 + Capacity * (4 * sizeof(long) + sizeof(int));

    private readonly object[] _children = new object[Capacity];
    private readonly byte[][] _separators = new byte[Capacity][];
    private readonly int[] _live = new int[Capacity];
    private readonly long[] _turnover = new long[Capacity];

    // Eight bytes of each separator, after the prefix that all share. They decide most comparisons without a visit to the separator's memory.
    private readonly ulong[] _heads = new ulong[Capacity];
    private int _prefixLength;
    private SlotBits _changed;

    public int Count { get; private set; }

    public bool IsFull => Count == Capacity;

    public object ChildAt(int index) => _children[index];

    public int LiveAt(int index) => _live[index];

    public void AddLive(int index, int change) => _live[index] += change;

    /// <summary>No key below a child was created or deleted after this revision. Updates do not raise it, and compactions need not lower it.</summary>
    public long TurnoverAt(int index) => _turnover[index];

    public void RaiseTurnover(int index, long revision) => _turnover[index] = Math.Max(_turnover[index], revision);

    /// <summary>Computes <see cref="TurnoverAt"/> and <see cref="HasChangesAt"/> from the content of a child.</summary>
    public void Summarize(int index)
    {
        _turnover[index] = _children[index] is IndexBranch branch ? branch.LastTurnover() : ((IndexLeaf)_children[index]).ForReading().LastTurnover();
        RefreshChanges(index);
    }

    /// <summary>True if a key below a child has a history or is deleted.</summary>
    public bool HasChangesAt(int index) => _changed[index];

    public void MarkChanged(int index) => _changed[index] = true;

    public void RefreshChanges(int index) =>
        _changed[index] = _children[index] is IndexBranch branch ? branch._changed.Any : ((IndexLeaf)_children[index]).HasChanges;

    /// <summary>Finds the child whose range contains a key.</summary>
    public int Find(ReadOnlySpan<byte> key)
    {
        int order = key[..Math.Min(key.Length, _prefixLength)].SequenceCompareTo(_separators[0].AsSpan(0, _prefixLength));
        if (order != 0)
            return order < 0 ? 0 : Count - 1;
        ulong head = HeadOf(key);
        int low = 0;
        int high = Count - 1;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (head < _heads[middle] || (head == _heads[middle] && key.SequenceCompareTo(_separators[middle]) < 0))
                high = middle;
            else
                low = middle + 1;
        }

        return low;
    }

    /// <summary>Finds the child whose range contains the keys just before a key.</summary>
    public int FindBefore(ReadOnlySpan<byte> key)
    {
        int index = Find(key);
        return index > 0 && key.SequenceEqual(_separators[index - 1]) ? index - 1 : index;
    }

    public int LiveBefore(int index)
    {
        int live = 0;
        for (int i = 0; i < index; i++)
            live += _live[i];
        return live;
    }

    public void AddFirst(object child, int live)
    {
        _children[0] = child;
        _live[0] = live;
        Count = 1;
    }

    /// <summary>Inserts a child after another one, with the separator between them.</summary>
    public void InsertAfter(int index, byte[] separator, object child, int live)
    {
        int at = index + 1;
        Array.Copy(_children, at, _children, at + 1, Count - at);
        Array.Copy(_live, at, _live, at + 1, Count - at);
        Array.Copy(_turnover, at, _turnover, at + 1, Count - at);
        Array.Copy(_separators, index, _separators, at, Count - at);
        Array.Copy(_heads, index, _heads, at, Count - at);
        (_children[at], _live[at], _separators[index]) = (child, live, separator);
        Count++;
        if (SharedPrefixLength() == _prefixLength)
            _heads[index] = HeadOf(separator);
        else
            RefreshHeads();
        _changed.Insert(at);
        Summarize(index);
        Summarize(at);
    }

    /// <summary>Removes a child (not the first). Its range is added to the one before it.</summary>
    public void Remove(int index)
    {
        Count--;
        RaiseTurnover(index - 1, _turnover[index]);
        Array.Copy(_children, index + 1, _children, index, Count - index);
        Array.Copy(_live, index + 1, _live, index, Count - index);
        Array.Copy(_turnover, index + 1, _turnover, index, Count - index);
        Array.Copy(_separators, index, _separators, index - 1, Count - index);
        _children[Count] = null!;
        _separators[Count - 1] = null!;
        RefreshHeads();
        _changed.Remove(index);
        RefreshChanges(index - 1);
    }

    /// <summary>Moves the children from <paramref name="index"/> on into a new node.</summary>
    public IndexBranch SplitAt(int index, out byte[] separator)
    {
        IndexBranch right = new() { _changed = _changed.SplitAt(index) };
        separator = _separators[index - 1];
        int moved = Count - index;
        Array.Copy(_children, index, right._children, 0, moved);
        Array.Copy(_live, index, right._live, 0, moved);
        Array.Copy(_turnover, index, right._turnover, 0, moved);
        Array.Copy(_separators, index, right._separators, 0, moved - 1);
        Array.Clear(_children, index, moved);
        Array.Clear(_separators, index - 1, moved);
        right.Count = moved;
        Count = index;
        RefreshHeads();
        right.RefreshHeads();
        return right;
    }

    /// <summary>Adds the children of the next node.</summary>
    public void Absorb(byte[] separator, IndexBranch right)
    {
        _separators[Count - 1] = separator;
        Array.Copy(right._children, 0, _children, Count, right.Count);
        Array.Copy(right._live, 0, _live, Count, right.Count);
        Array.Copy(right._turnover, 0, _turnover, Count, right.Count);
        Array.Copy(right._separators, 0, _separators, Count, right.Count - 1);
        _changed.Append(Count, right._changed);
        Count += right.Count;
        RefreshHeads();
    }

    public byte[] SeparatorAfter(int index) => _separators[index];

    private long LastTurnover()
    {
        long last = 0;
        for (int i = 0; i < Count; i++)
            last = Math.Max(last, _turnover[i]);
        return last;
    }

    private int SharedPrefixLength() => Count < 2 ? 0 : _separators[0].AsSpan().CommonPrefixLength(_separators[Count - 2]);

    private void RefreshHeads()
    {
        _prefixLength = SharedPrefixLength();
        for (int i = 0; i < Count - 1; i++)
            _heads[i] = HeadOf(_separators[i]);
    }

    private ulong HeadOf(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> rest = key[_prefixLength..];
        if (BinaryPrimitives.TryReadUInt64BigEndian(rest, out ulong head))
            return head;
        for (int i = 0; i < rest.Length; i++)
            head |= (ulong)rest[i] << 8 * (sizeof(ulong) - 1 - i);
        return head;
    }
}
