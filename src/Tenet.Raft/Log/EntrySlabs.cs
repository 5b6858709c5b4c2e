using Tenet.Foundation.Binary;

namespace Tenet.Raft.Log;

/// <summary>Reusable memory for the data of applied entries, which are kept for some seconds for slow followers.</summary>
/// <remarks>A slab is overwritten after its entries are released, so what <see cref="Copy"/> returns must never leave the storage.</remarks>
internal sealed class EntrySlabs
{
    /// <summary>The log is cut in steps. Spare slabs bridge one step, and may take one part in so many of those in use.</summary>
    private const int SpareShare = 4;

    private const int SpareMin = 2;

    private readonly Queue<(ArraySegment<byte> Used, ulong LastIndex)> _full = new();
    private readonly SlabPool _pool = new();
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
        while (_full.TryPeek(out (ArraySegment<byte> Used, ulong LastIndex) oldest) && oldest.LastIndex <= index)
        {
            _full.Dequeue();
            _pool.Return(oldest.Used, (long)SlabPool.SlabBytes * Math.Max(SpareMin, _full.Count / SpareShare));
        }
    }

    private void BeginSlab()
    {
        byte[] next = _pool.Rent();
        if (_used > 0)
            _full.Enqueue((new ArraySegment<byte>(_current, 0, _used), _lastIndex));
        (_current, _used) = (next, 0);
    }
}
