using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Alarms;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>One limit that history and live data share, in bytes.</summary>
/// <param name="Name">What is limited, for the log.</param>
/// <param name="Limit">Where writes would be refused, or the member would stop.</param>
/// <param name="Used">What is used of it.</param>
/// <param name="History">The part of that which a compaction could free.</param>
/// <param name="Level">The share of the limit up to which history may fill it.</param>
internal sealed record HistoryLimit(string Name, long Limit, long Used, long History, double Level)
{
    /// <summary>A compaction goes this far below the allowance, so that the next one is not due at once.</summary>
    private const double Kept = 0.8;

    /// <summary>So much history stays even in a full database. Without any, each paged list and each returning watcher would fail.</summary>
    private const double Least = 0.02;

    /// <summary>The share of the history that has to go; 0 if it fits.</summary>
    public double Excess => History > Allowed ? 1 - Kept * Allowed / History : 0;

    public bool IsUrgent => History - Allowed > (Limit - Used) / 2.0;

    /// <summary>Where live data comes near the level, history still gets a part of what is left.</summary>
    private double Allowed
    {
        get
        {
            long live = Used - History;
            double partOfRest = (Limit - live) * Level / 2;
            return Math.Max(Level * Limit - live, Math.Max(partOfRest, Least * Limit));
        }
    }
}

/// <summary>Says how much history this member can afford (docs/operations/space.md). It reads only memory. Any thread.</summary>
internal sealed class HistoryBudget(Backend backend, MvccStore store, Quota quota, StateMemory memory, AlarmStore alarms)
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
    public bool MayFreeSpace => !IsKnown || Excesses().Any();

    /// <summary>True if history has taken a third of the space that its allowance leaves free.</summary>
    public bool IsUrgent => Limits().Any(static limit => limit.IsUrgent);

    /// <summary>True if a compaction may take its time.</summary>
    public bool HasTime => quota.HasSpace && !memory.IsFull && store.Prefixes.Whole is { IsCounted: true } && !IsUrgent;

    /// <summary>The compaction at a revision has ended, and is committed.</summary>
    public void OnSettled(long compactRevision) => Volatile.Write(ref _settledRevision, compactRevision);

    /// <summary>The limits for which history has to go, and can.</summary>
    public IEnumerable<HistoryLimit> Excesses() =>
        store.CompactRevision < store.CurrentRevision ? Limits().Where(static limit => limit.Excess > 0) : [];

    /// <summary>
    /// The revision at which a compaction frees about this share of the history. A write frees about its own size when its predecessor goes. Where that is
    /// wrong, as after an import, the compaction frees less, and another follows.
    /// </summary>
    public long RevisionFreeing(double share)
    {
        long current = store.CurrentRevision;
        Revision first = MvccStore.EndOf(store.CompactRevision);
        RecordBlocks blocks = backend.Records.All();

        // There is no table while a leader's snapshot is installed.
        if (blocks.Count == 0)
            return store.CompactRevision;
        double wanted = share * Math.Max(blocks.LengthFrom(first), HistoryIn(blocks).Length);
        return Math.Min(current, blocks.RevisionAfter(first, (long)wanted) ?? current);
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
