using Tenet.Foundation;
using Tenet.Foundation.Binary;

namespace Tenet.State.Backends;

/// <summary>
/// The slabs that hold the records of one batch. The backend has a reference until the batch is committed, and each read that sees the batch has one.
/// The slabs are reused after the last of them. If a reference is never released, the garbage collector frees them.
/// </summary>
/// <param name="pool">Has the slabs.</param>
/// <param name="spareBytesMax">The most that the pool may hold after the release.</param>
internal sealed class BatchMemory(SlabPool pool, long spareBytesMax)
{
    private readonly List<ArraySegment<byte>> _used = [];
    private int _references = 1;

    /// <summary>Gets space for a record, which the caller fills. For the writer of the open batch only.</summary>
    public Memory<byte> Take(int length)
    {
        if (_used.Count == 0 || SlabPool.SlabBytes - _used[^1].Count < length)
            _used.Add(new ArraySegment<byte>(pool.Rent(), 0, 0));
        ArraySegment<byte> before = _used[^1];
        _used[^1] = new ArraySegment<byte>(before.Array!, 0, before.Count + length);
        return before.Array.AsMemory(before.Count, length);
    }

    public void Acquire()
    {
        int references = Interlocked.Increment(ref _references);
        Invariant.That(references > 1, $"a read began on a batch whose memory is released");
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) > 0)
            return;
        foreach (ArraySegment<byte> slab in _used)
            pool.Return(slab, spareBytesMax);
        _used.Clear();
    }
}
