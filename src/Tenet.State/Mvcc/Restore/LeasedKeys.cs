namespace Tenet.State.Mvcc;

/// <summary>The keys whose newest record so far has a lease.</summary>
internal sealed class LeasedKeys
{
    private const int AttachedAtOnce = 4_096;
    private const int EntryBytes = 88;

    private readonly SortedDictionary<byte[], long> _leases = new(Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right)));

    /// <summary>About their memory, until they are attached.</summary>
    public long Bytes { get; private set; }

    public static long BytesOf(int keyLength) => EntryBytes + keyLength;

    /// <summary>Sets the lease of a key; 0 for none.</summary>
    public void Set(ReadOnlySpan<byte> key, long lease)
    {
        int before = _leases.Count;
        if (lease != 0)
            _leases[key.ToArray()] = lease;
        else if (before > 0)
            _leases.Remove(key.ToArray());
        Bytes += (_leases.Count - before) * BytesOf(key.Length);
    }

    /// <returns>False if a key names a lease that does not exist.</returns>
    public bool MoveTo(ILeaseAttachments leases)
    {
        bool areAttached = true;

        // The lessor copies each key. Both sets together would need more memory than the member had when it accepted them.
        while (_leases.Count > 0)
        {
            foreach ((byte[] key, long lease) in _leases.Take(AttachedAtOnce).ToArray())
            {
                areAttached &= leases.Attach(lease, key);
                _leases.Remove(key);
            }
        }

        return areAttached;
    }
}
