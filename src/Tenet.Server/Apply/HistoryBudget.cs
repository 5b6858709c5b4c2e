using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Alarms;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>Says how much history this member can afford (docs/operations/space.md). It reads only memory. Any thread.</summary>
internal sealed class HistoryBudget(Backend backend, MvccStore store, Quota quota, StateMemory memory, AlarmStore alarms, long writeBytesMax)
{
    /// <summary>Below the 80 % at which alerts fire.</summary>
    private const double QuotaLevel = 0.75;

    /// <summary>What the index takes is missing from the budget of the clients.</summary>
    private const double MemoryLevel = 0.5;

    /// <summary>A defragmentation, a leader's snapshot and a healing each need space for a second database.</summary>
    private const double DiskLevel = 0.4;

    /// <summary>Pages take more than their records. What is beyond this factor are leases, users, or gaps that no compaction closes.</summary>
    private const double PageFactorMax = 2;

    private long _settledRevision = long.MinValue;
    private long _diskBytes;

    /// <summary>The size that the file can reach on its volume, as last seen; 0 if unknown.</summary>
    public long DiskBytes
    {
        get => Volatile.Read(ref _diskBytes);
        set => Volatile.Write(ref _diskBytes, value);
    }

    /// <summary>True if the sizes show the result of the last compaction, and the live keys are counted.</summary>
    public bool IsKnown => Volatile.Read(ref _settledRevision) == store.CompactRevision && store.Prefixes.Whole is { IsCounted: true };

    /// <summary>True if a write that does not fit into the quota or the memory may fit in a moment.</summary>
    public bool MayFreeSpace => !IsKnown || Excesses().Any(limit => limit.Spared(writeBytesMax) == 0);

    /// <summary>True if history has taken a third of the space that its allowance leaves free.</summary>
    public bool IsUrgent => Limits().Any(static limit => limit.IsUrgent);

    /// <summary>True if a compaction may take its time.</summary>
    public bool HasTime => quota.HasSpace && !memory.IsFull && store.Prefixes.Whole is { IsCounted: true } && !IsUrgent;

    /// <summary>The compaction at a revision has ended, and is committed.</summary>
    public void OnSettled(long compactRevision) => Volatile.Write(ref _settledRevision, compactRevision);

    /// <summary>The compaction that is due, with the limit that demands it.</summary>
    public (long Revision, HistoryLimit Limit)? Due()
    {
        (long Revision, HistoryLimit Limit)? due = null;
        foreach (HistoryLimit limit in Excesses())
        {
            long revision = RevisionFor(limit);
            if (revision > (due?.Revision ?? store.CompactRevision))
                due = (revision, limit);
        }

        return due;
    }

    private IEnumerable<HistoryLimit> Excesses() =>
        store.CompactRevision < store.CurrentRevision ? Limits().Where(static limit => limit.Excess > 0) : [];

    /// <summary>
    /// The revision at which a compaction frees about the excess. A write frees about its own size when its predecessor goes. Where that is wrong, as after
    /// an import, the compaction frees less, and another follows.
    /// </summary>
    private long RevisionFor(HistoryLimit limit)
    {
        (long compacted, long current) = (store.CompactRevision, store.CurrentRevision);
        Revision first = MvccStore.EndOf(compacted);
        RecordBlocks blocks = backend.Records.All();

        // There is no table while a leader's snapshot is installed.
        if (blocks.Count == 0)
            return compacted;
        long After(double length) => Math.Min(current, blocks.RevisionAfter(first, (long)length) ?? current);
        (long written, long history) = (blocks.LengthFrom(first), HistoryIn(blocks).Length);
        long freeing = After(limit.Excess * Math.Max(written, history));
        double spared = limit.Spared(writeBytesMax) * history;
        if (spared <= 0)
            return freeing;

        // A large deletion turns live data into history at once. Only a compaction beyond it would end that excess, and nobody could undo the deletion
        // then. So a revision stays until enough has been written after it.
        return HistoryLimit.Kept * written > spared ? Math.Min(freeing, After(written - spared) - 1) : compacted;
    }

    private IEnumerable<HistoryLimit> Limits()
    {
        RecordBlocks blocks = backend.Records.All();
        (long records, long length) = HistoryIn(blocks);
        if (records <= 0)
            yield break;
        long used = quota.UsedBytes;
        long pages = (long)(length * Math.Min(PageFactorMax, (double)used / blocks.Total.Length));

        // An alarm ends only when a tenth of the quota is free.
        if (quota.Bytes > 0)
            yield return new("quota", alarms.IsRaised(AlarmType.Nospace) ? quota.Bytes / 10 * 9 : quota.Bytes, used, pages, QuotaLevel);
        if (DiskBytes is > 0 and long disk)
            yield return new("disk", disk, used, pages, DiskLevel);
        long index = (long)((double)store.MemoryBytes * records / blocks.Total.Records);
        yield return new("memory", memory.Plan.StateBytesMax, memory.Bytes, index, MemoryLevel);
    }

    /// <summary>None while the live keys are being counted, as after a leader's snapshot.</summary>
    private (long Records, long Length) HistoryIn(RecordBlocks blocks) =>
        store.Prefixes.Whole is { IsCounted: true } live ? (blocks.Total.Records - live.Keys, blocks.Total.Length - live.Bytes - live.Keys * Revision.KeyLength) : default;
}
