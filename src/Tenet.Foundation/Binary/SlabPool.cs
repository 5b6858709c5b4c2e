namespace Tenet.Foundation.Binary;

/// <summary>
/// Reusable arrays for values that live for some seconds. As arrays of their own, such values would be copied twice by the garbage collector, and would
/// then leave holes in its oldest generation. Any thread.
/// </summary>
internal sealed class SlabPool
{
    /// <summary>Above the size from which the runtime does not move an array.</summary>
    public const int SlabBytes = 256 * 1024;

    /// <summary>Larger items could leave more than an eighth of a slab unused.</summary>
    public const int ItemBytesMax = SlabBytes / 8;

    private readonly Lock _lock = new();
    private readonly Stack<byte[]> _spare = new();

    /// <summary>Gets a slab. It may hold old bytes.</summary>
    public byte[] Rent()
    {
        lock (_lock)
        {
            if (_spare.TryPop(out byte[]? slab))
                return slab;
        }

        return LargeArrays.AllocateDirty(SlabBytes);
    }

    /// <summary>Takes back a slab that nobody reads any more.</summary>
    /// <param name="used">The part of the slab that was written.</param>
    /// <param name="spareBytesMax">The most that the pool may hold. Beyond it, the slab is left to the garbage collector.</param>
    public void Return(ArraySegment<byte> used, long spareBytesMax)
    {
        ReusedBuffers.Release(used);
        lock (_lock)
        {
            if ((_spare.Count + 1L) * SlabBytes <= spareBytesMax)
                _spare.Push(used.Array!);
        }
    }
}
