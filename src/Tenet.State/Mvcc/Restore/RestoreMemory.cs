namespace Tenet.State.Mvcc;

/// <summary>The memory that rebuilding the key index may take.</summary>
internal sealed record RestoreMemory
{
    /// <summary>The restore gives up at this size of index and table, before the heap ends under some other thread.</summary>
    public long BytesMax { get; init; } = long.MaxValue;

    /// <summary>What the caller can lend for sorted runs. More makes for fewer merges.</summary>
    public long SpareBytes { get; init; }

    /// <summary>The size at which a part is full, even in the middle of a revision. Two parts exist.</summary>
    public int PartBytes { get; init; } = 3 << 19;

    /// <summary>The size at which the runs are merged. Each merge copies all leaves, so it grows with the state, and the total work is linear.</summary>
    public long RunBytesBeside(long stateBytes)
    {
        long wanted = Math.Max(SpareBytes, stateBytes / 8);
        long free = (BytesMax - stateBytes) / 2;
        long least = Math.Max(PartBytes, stateBytes / 64);
        return Math.Max(least, Math.Min(wanted, free));
    }
}
