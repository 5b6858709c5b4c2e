using Tenet.Foundation.Binary;

namespace Tenet.State.Mvcc.Index;

/// <summary>Packs ascending keys into full leaves without free space, as insertions in ascending order leave them.</summary>
/// <param name="separator">What precedes the first leaf.</param>
internal sealed class LeafPacker(byte[] separator)
{
    /// <summary>A leaf ends early when its keys take this much, because it exists three times during a merge.</summary>
    private const int KeyBytesMax = 256 * 1024;

    private readonly PackedLeaves _leaves = new();

    // The open leaf.
    private readonly KeyEntry[] _entries = new KeyEntry[IndexLeaf.Capacity];
    private readonly int[] _keyLengths = new int[IndexLeaf.Capacity];
    private LeafKeys _keys = new([], 0);
    private byte[] _separator = separator;
    private int _count;

    public bool IsEmpty => _count == 0;

    /// <summary>The entry of the last key, which may still change.</summary>
    public ref KeyEntry Last => ref _entries[_count - 1];

    /// <summary>The memory of the complete leaves.</summary>
    public long PackedBytes => _leaves.Bytes;

    /// <summary>The same with the open leaf, in which one history can take most of the heap.</summary>
    public long Bytes => PackedBytes + _keys.HeapBytes + _entries.Take(_count).Sum(static entry => entry.HistoryBytes);

    /// <summary>Adds a key whose longest common prefix with the last one has <paramref name="shared"/> bytes.</summary>
    public void Add(ReadOnlySpan<byte> key, int shared, in KeyEntry entry)
    {
        // The next leaf and its separator repeat the shared prefix, so a long one is no place to end early.
        bool endsEarly = _keys.Length > KeyBytesMax && shared < _keys.Length / IndexLeaf.Capacity / 2;
        if (_count == IndexLeaf.Capacity || endsEarly)
        {
            Pack();
            _separator = LargeArrays.Copy(key[..(shared + 1)]);
            shared = 0;
        }

        _keys.AppendSuffix(shared, key[shared..]);
        _keyLengths[_count] = key.Length;
        _entries[_count++] = entry;
    }

    public PackedLeaves Finish()
    {
        if (!IsEmpty)
            Pack();
        return _leaves;
    }

    private void Pack()
    {
        (long keyBytes, long deletedKeyBytes, long historyBytes) = (0, 0, 0);
        for (int i = 0; i < _count; i++)
        {
            keyBytes += _keyLengths[i];
            deletedKeyBytes += _entries[i].IsLive ? 0 : _keyLengths[i];
            historyBytes += _entries[i].HistoryBytes;
        }

        var leaf = IndexLeaf.Of(_keys.TakeAll(), _entries.AsSpan(0, _count));
        _leaves.Add(new PackedLeaf(leaf, _separator, keyBytes, deletedKeyBytes, historyBytes));
        _count = 0;
    }
}
