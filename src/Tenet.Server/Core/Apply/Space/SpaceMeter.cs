using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>Gathers the <see cref="SpaceFacts"/> from the state, and from what the loops publish here. It reads only memory. Any thread.</summary>
internal sealed class SpaceMeter(LocalMember member, IEngineView state, MemberData data, IHealing healing)
{
    /// <summary>A lease's record, in a page that is half full.</summary>
    private const int LeasePageBytes = 80;

    /// <summary>The pages of an empty database.</summary>
    private const int FixedPages = 8;

    private readonly Lock _lock = new();
    private readonly Dictionary<SpaceWait, int> _waits = [];
    private volatile DiskSpace _disk = DiskSpace.Unknown;
    private volatile Packing _packing = new(0, 0, 1);
    private volatile string? _defragmentationFailure;
    private long _settledRevision = long.MinValue;
    private double _falseGaps;
    private long _freshFreeBytes;

    /// <summary>As last measured.</summary>
    public DiskSpace Disk
    {
        get => _disk;
        set => _disk = value;
    }

    public RecentGrowth Growth { get; } = new();

    /// <inheritdoc cref="SpaceFacts.DefragmentationFailure"/>
    public string? DefragmentationFailure
    {
        get => _defragmentationFailure;
        set => _defragmentationFailure = value;
    }

    public bool HasUpkeep => member.Options is { Upkeep: true, ReadOnly: false };

    /// <inheritdoc cref="SpaceFacts.IsDamaged"/>
    public bool IsDamaged => !healing.Database.MayCompact;

    /// <inheritdoc cref="SpaceFacts.HasOwnAlarm"/>
    public bool HasOwnAlarm => data.Alarms.Get(AlarmType.Nospace).Any(alarm => alarm.MemberId == member.MemberId);

    /// <summary>True if the sizes show the result of the last compaction, and the live keys are counted.</summary>
    public bool IsSettled => Volatile.Read(ref _settledRevision) == data.Store.CompactRevision && data.Store.Prefixes.Whole is { IsCounted: true };

    /// <summary>True if a limit is so near that only a tenth of it is left, or a write waits.</summary>
    public bool IsShort => Fill >= 0.9 || Disk.IsExhausted || Waits.Length > 0;

    /// <summary>The used share of the nearest limit. It costs less than a decision.</summary>
    public double Fill => Math.Max(
        Math.Max((double)data.Quota.UsedBytes / data.Quota.Bytes, (double)data.Backend.NeededBytes / Disk.Limit),
        (double)data.Memory.Bytes / data.Memory.Plan.StateBytesMax);

    /// <summary>What a compaction has kept, and cannot free before the next write. It must not keep that write out.</summary>
    public long ExemptPageBytes => data.Store.IsFullyCompacted ? PagesOf(data.Store.KeptDeletions()) : 0;

    /// <summary>The part of the quota that writes cannot get without a person.</summary>
    public long FirmQuotaBytes => Math.Max(0, data.Quota.UsedBytes - (HasUpkeep && !IsDamaged ? Decide().Facts.Pages.History : 0));

    /// <summary>What writes wait for at this moment.</summary>
    public SpaceWait[] Waits
    {
        get
        {
            lock (_lock)
                return [.. _waits.Keys];
        }
    }

    public MajoritySpace MajorityAt(long usedBytes) => new(state.Fitness.Disk, Growth.At(usedBytes));

    /// <summary>The compaction at a revision has ended, and is committed.</summary>
    public void OnSettled(long compactRevision) => Volatile.Write(ref _settledRevision, compactRevision);

    /// <summary>Gaps that a fresh file seems to have are an error of the estimate. No further defragmentation is spent on them.</summary>
    public void OnDefragmented()
    {
        Volatile.Write(ref _freshFreeBytes, data.Sizes.Size - data.Backend.NeededBytes);
        SpaceParts fresh = PageParts(default, falseGaps: 0);
        Volatile.Write(ref _falseGaps, (double)fresh.Gaps / Math.Max(1, fresh.Used - fresh.Gaps));
    }

    /// <summary>Counts writes that begin or stop to wait.</summary>
    public void AddWaiting(SpaceWait wait, int writes)
    {
        lock (_lock)
        {
            _waits.Remove(wait, out int before);
            if (before + writes > 0)
                _waits[wait] = before + writes;
        }
    }

    /// <param name="liveBytes">The bytes of the current versions, if the caller has just counted them.</param>
    public UpkeepDecision Decide(long? liveBytes = null)
    {
        RecordAmount history = data.Store.IsFullyCompacted ? default : data.Store.History(liveBytes);
        return new UpkeepDecision(new SpaceFacts
        {
            HasUpkeep = HasUpkeep,
            IsDamaged = IsDamaged,
            IsCompacting = data.Store.HasCompactionWork || (HasUpkeep && !IsSettled),
            HasAlarm = data.Alarms.IsRaised(AlarmType.Nospace),
            HasOwnAlarm = HasOwnAlarm,
            QuotaBytes = data.Quota.Bytes,
            CountsFreePages = member.Options.QuotaMode == QuotaMode.File,
            PageSize = data.Backend.PageSize,
            FileBytes = data.Sizes.Size - ExemptPageBytes,
            FreshFreeBytes = Volatile.Read(ref _freshFreeBytes),
            Pages = PageParts(history, Volatile.Read(ref _falseGaps)),
            Memory = MemoryParts(history),
            MemoryLimit = data.Memory.Plan.StateBytesMax,
            IsMemoryFull = data.Memory.IsFull,
            Disk = Disk,
            DiskStanding = state.Fitness.Disk.Standing,
            UnusedLeases = (double)data.Lessor.UnusedCount / Math.Max(1, data.Lessor.Count),
            WriteBytesMax = member.Options.MaxRequestBytes,
            DefragmentationFailure = DefragmentationFailure,
            Waits = Waits,
        });
    }

    private SpaceParts MemoryParts(RecordAmount history)
    {
        long exempt = data.Memory.ExemptBytes;
        long leases = (long)data.Lessor.Count * Lessor.LeaseBytes;
        return new(data.Memory.Bytes - exempt, Math.Max(0, history.MemoryBytes - exempt), Gaps: 0, leases, data.Auth.MemoryBytes);
    }

    /// <summary>What records, leases and users do not explain are gaps. The pages of users take at most half as much as their memory.</summary>
    private SpaceParts PageParts(RecordAmount history, double falseGaps)
    {
        long used = data.Sizes.InUse;
        (long records, long length) = data.Backend.Records.All().Total;
        long rest = Math.Max(0, used - FixedPages * data.Backend.PageSize - PagesOf(new(records, length, 0)));
        long leases = Math.Min(rest, (long)data.Lessor.Count * LeasePageBytes);
        long users = Math.Min(rest - leases, data.Auth.MemoryBytes / 2);
        long gaps = rest - leases - users;
        gaps = Math.Max(0, gaps - (long)(falseGaps * (used - gaps)));
        return new(Math.Max(0, used - ExemptPageBytes), Math.Min(used, PagesOf(history)), gaps, leases, users);
    }

    /// <summary>The sample is taken again when the records have changed by a fiftieth.</summary>
    private long PagesOf(RecordAmount amount)
    {
        RecordBlocks blocks = data.Backend.Records.All();
        (long records, long length) = blocks.Total;
        Packing known = _packing;
        if (Math.Abs(length - known.Length) > length / 50 || Math.Abs(records - known.Records) > records / 50)
            known = _packing = new(records, length, PageEstimate.FactorOf(blocks, data.Backend.PageSize));
        return (long)(known.Factor * (amount.Length + amount.Records * PageEstimate.ElementBytes));
    }

    private sealed record Packing(long Records, long Length, double Factor);
}
