namespace Tenet.State.Mvcc.Index;

/// <summary>Puts the keys of a leaf together, in ascending order.</summary>
internal struct LeafKeyReader()
{
    private byte[] _key = [];
    private int _length;
    private int _count;
    private int _offset;

    /// <summary>Prepares it for another leaf.</summary>
    public void Restart() => (_count, _offset) = (0, 0);

    /// <summary>Gets a key that is not before the last one. The next call overwrites it.</summary>
    public ReadOnlySpan<byte> KeyAt(IndexLeaf leaf, int index)
    {
        for (; _count <= index; _count++)
            _length = leaf.Keys.ReadNext(ref _offset, ref _key);
        return _key.AsSpan(0, _length);
    }
}
