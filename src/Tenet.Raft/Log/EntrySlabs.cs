using Tenet.Foundation.Binary;

namespace Tenet.Raft.Log;

/// <summary>
/// Reusable memory for the data of applied entries, which are kept for some seconds for slow followers. As arrays of their own they would live just long
/// enough to be copied twice by the garbage collector, and would then leave holes in its oldest generation.
/// </summary>
/// <remarks>A slab is overwritten after its entries are released, so what <see cref="Copy"/> returns must never leave the storage.</remarks>
internal sealed class EntrySlabs
{
    /// <summary>Larger entries would waste too much at the end of a slab.</summary>
    public const int EntryBytesMax = 16 * 1024;

    /// <summary>Above the size from which the runtime does not move an array.</summary>
    private const int SlabBytes = 128 * 1024;

    private const int SpareMax = 4;

    private readonly Queue<(byte[] Bytes, ulong LastIndex)> _full = new();
    private readonly Stack<byte[]> _spare = new();
    private byte[] _current = [];
    private int _used;
    private ulong _lastIndex;

    /// <summary>Copies the data of an entry. Indexes must ascend.</summary>
    public ReadOnlyMemory<byte> Copy(ulong index, ReadOnlySpan<byte> data)
    {
        if (_current.Length - _used < data.Length)
            BeginSlab();
        Memory<byte> copy = _current.AsMemory(_used, data.Length);
        data.CopyTo(copy.Span);
        _used += data.Length;
        _lastIndex = index;
        return copy;
    }

    /// <summary>The entries up to and including this index are gone.</summary>
    public void Release(ulong index)
    {
        while (_full.TryPeek(out (byte[] Bytes, ulong LastIndex) oldest) && oldest.LastIndex <= index)
        {
            _full.Dequeue();
            if (_spare.Count < SpareMax)
                _spare.Push(oldest.Bytes);
        }
    }

    private void BeginSlab()
    {
        byte[] next = _spare.Count > 0 ? _spare.Pop() : LargeArrays.Allocate(SlabBytes);
        if (_used > 0)
            _full.Enqueue((_current, _lastIndex));
        (_current, _used) = (next, 0);
    }
}
