using Tenet.Foundation.Guests;

namespace Tenet.Server;

/// <summary>How a member divides its memory (docs/reference/memory.md). The upper limits of its buffers are reached with about 3 GiB.</summary>
/// <param name="FirstHeapBytes"><see cref="HeapBytes"/> at the start.</param>
internal readonly record struct MemoryPlan(long FirstHeapBytes)
{
    /// <summary>The smallest memory limit.</summary>
    public const long LimitMin = 64 << 20;

    /// <summary>What any member needs: its own objects, the pools of buffers, and new objects between two collections.</summary>
    private const long FixedBytes = 48 << 20;

    /// <summary>Enough for one request of the largest default size.</summary>
    private const long BudgetBytesMin = 8 << 20;

    /// <summary>The member's share of the managed heap. The rest of a limit is for the runtime, stacks and TLS. It can change, and all parts with it.</summary>
    public long HeapBytes => FollowsProcess ? ProcessOwner.HeapBytes : FirstHeapBytes;

    /// <summary>A budget for clients that does not follow from the heap; null if it does.</summary>
    public long? FixedBudget { get; init; }

    /// <summary>The entries that are kept for slow followers.</summary>
    public long CatchUpBytes => Math.Min(HeapBytes / 12, CatchUpBytesMax);

    /// <summary>One batch of the backend. Two can exist, and the pages of one.</summary>
    public long BatchBytes => Math.Clamp(HeapBytes / 32, 1 << 20, 64 << 20);

    /// <summary>The entries in flight to one follower. They stay in memory while its disk or the network is slow.</summary>
    public long InflightBytes => Math.Clamp(HeapBytes / 16, 4 << 20, 64 << 20);

    /// <summary>The entries of peers' messages that wait for the consensus loop.</summary>
    public long InboxBytes => Math.Clamp(HeapBytes / 8, 8 << 20, 256 << 20);

    /// <summary>The table of the outcomes of writes with an ID.</summary>
    public long OutcomeBytes => Math.Min(HeapBytes / 64, 128 << 20);

    /// <summary>Above this, the key index, the leases and the users leave too little for the rest.</summary>
    public long StateBytesMax => Math.Max(HeapBytes / 5, (HeapBytes - FixedBytes) / 10 * 7);

    /// <summary>A deleted key takes more memory than a live one until it is compacted. So deletions may add this much to a full state: the largest one fits.</summary>
    public long DeletionReserve => FreeBeside(StateBytesMax) / 4;

    /// <summary>Where deletions stop.</summary>
    public long StateBytesCeiling => StateBytesMax + DeletionReserve;

    /// <summary>No process survives a larger state. It is above all that a member accepts with the same limit.</summary>
    public static long StartBytesMax => ProcessHeapBytes / 8 * 7 - FixedBytes / 3;

    /// <summary>A larger key index leaves the memory while that of a leader's snapshot is built, which can have <see cref="StateBytesMax"/>.</summary>
    public long ReplacedIndexBytesMax => Math.Min(HeapBytes / 16, 64 << 20);

    /// <summary>
    /// The largest database in memory. Files get as much as the rest of the member, and the database exists three times while a
    /// defragmentation enlarges its copy.
    /// </summary>
    public long MemoryFileBytesMax => HeapBytes / 3;

    /// <summary>True for the share of a guest whose host has set no limit.</summary>
    public bool IsDefaultShare { get; private init; }

    private bool FollowsProcess { get; init; }

    private long CatchUpBytesMax { get; init; } = long.MaxValue;

    public static long ProcessHeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public static MemoryPlan Of(MemberOptions options)
    {
        long share = Math.Min(ProcessHeapBytes, ShareOf(options.MemoryLimit));
        MemoryPlan plan = new(share) { CatchUpBytesMax = options.SnapshotCatchUpBytes };
        if (options.HasFilesInMemory)
            return plan with { FirstHeapBytes = share / 2 };
        return plan with { IsDefaultShare = options.MemoryLimit == 0 && share < ProcessHeapBytes, FollowsProcess = ProcessOwner.HeapBytes > 0 };
    }

    public static MemoryPlan Of(MemberOptions options, MemberEnvironment environment) => Of(options) with { FixedBudget = environment.BudgetBytes };

    /// <summary>The runtime gives its heap three quarters of a container's limit, and a limit in the options is divided in the same way.</summary>
    public static long HeapOf(long limit) => limit / 4 * 3;

    /// <summary>A round memory limit under which a state of this size is not full.</summary>
    public static long LimitFor(long stateBytes)
    {
        long limit = (stateBytes / 7 * 10 + FixedBytes) / 3 * 4;
        return (limit / LimitMin + 1) * LimitMin;
    }

    public MemoryPlan WithWholeHeap() => this with { FirstHeapBytes = ProcessHeapBytes, IsDefaultShare = false };

    /// <summary>The entries that may wait to be applied, or that are kept while a follower gets a snapshot. They shrink with the budget.</summary>
    public static long LogBytesBeside(long budget) => budget / 2;

    /// <summary>
    /// What all clients may hold together. It shrinks as the index grows. In a small heap the fixed part matters, and large writes need about as much
    /// again in the log and the backend.
    /// </summary>
    public long BudgetBeside(long stateBytes)
    {
        long spare = HeapBytes - stateBytes;
        long least = Math.Max(HeapBytes / 12, BudgetBytesMin);
        return FixedBudget ?? Math.Max(least, Math.Min(spare / 3, (spare - FixedBytes) / 2));
    }

    /// <summary>The second key index of a restore that proves the archive. Clients and the log keep their shares, which are half of what is spare.</summary>
    public long ProofBytesBeside(long stateBytes) => Math.Max(0, HeapBytes - FixedBytes - stateBytes) / 3;

    /// <summary>The most that one request can get, for a large deletion or sort.</summary>
    public long FreeBeside(long stateBytes) => Math.Max(HeapBytes / 24, HeapBytes / 4 * 3 - stateBytes);

    /// <summary>The most that applying one write may take. In a small heap, the last quarter does not cover the fixed part.</summary>
    public long ApplyBytesBeside(long stateBytes) => Math.Min(FreeBeside(stateBytes), Math.Max(BudgetBytesMin, HeapBytes - FixedBytes - stateBytes));

    private static long ShareOf(long limit)
    {
        if (limit > 0)
            return HeapOf(limit);
        return ProcessOwner.IsTenet ? ProcessHeapBytes : Math.Max(ProcessHeapBytes / 4, HeapOf(LimitMin));
    }
}
