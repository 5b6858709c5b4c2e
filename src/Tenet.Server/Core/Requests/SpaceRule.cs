using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Server.Apply;
using Tenet.State.Auth;

namespace Tenet.Server.Requests;

/// <summary>Whether a write fits.</summary>
/// <param name="Refusal">Null if it does.</param>
/// <param name="Wait">What a refused write could wait for; null if nothing would help.</param>
/// <param name="MemoryLeft">The memory that is left for writes of its kind after it.</param>
/// <param name="DiskLeft">The same on the disk. If it is negative, the write waits for the next report of the other members.</param>
internal readonly record struct SpaceVerdict(EtcdError? Refusal, SpaceWait? Wait = null, long MemoryLeft = long.MaxValue, long DiskLeft = long.MaxValue);

/// <summary>
/// Judges one write against quota, memory and disk (docs/operations/limits.md). New data stops first. Deletions go on into a reserve, and a compaction
/// always makes space for another. So a full member can always be emptied. Its own disk refuses no write for which a majority has space, because the
/// member would have to store that write from any other too.
/// </summary>
internal sealed class SpaceRule(MemberData data, SpaceMeter meter)
{
    /// <summary>Far above what members raise. Clients can raise alarms for any ID.</summary>
    private const int FreeAlarms = 64;

    /// <summary>The key of the transaction that kube-apiserver needs to commit before it compacts.</summary>
    private static readonly ByteString KubernetesCompactionKey = ByteString.CopyFromUtf8("compact_rev_key");

    private long UsedDiskBytes => data.Backend.Expected.InUse;

    public WriteCost CostOf(InternalRaftRequest request) => request switch
    {
        { Alarm: { Action: AlarmRequest.Types.AlarmAction.Activate } alarm } when data.Alarms.All.Count > FreeAlarms => new(alarm.CalculateSize()),
        { AuthRoleDelete.Role: { } role } => new(0, ApplyBytes: AuthMemory.ToDeleteRole(data.Auth.Current, role)),
        _ => WriteCost.Of(request, data.Store),
    };

    public SpaceVerdict Judge(InternalRaftRequest request, in WriteCost cost)
    {
        SpaceVerdict growth = cost.QuotaBytes > 0 ? JudgeGrowth(request, cost) : new(null);
        if (growth.Refusal is not null)
            return growth;
        if (cost.ApplyBytes > 0 && cost.ApplyBytes > data.Memory.Plan.ApplyBytesBeside(data.Memory.Bytes))
            return new(request.AuthRoleDelete is null ? LimitErrors.TooLargeToApply : LimitErrors.RoleHasTooManyUsers);
        if (cost.DeletedKeys == 0)
            return growth;
        SpaceVerdict deletion = JudgeDeletion(cost);
        return deletion with { DiskLeft = Math.Min(deletion.DiskLeft, growth.DiskLeft) };
    }

    private static bool AnnouncesCompaction(TxnRequest? request) =>
        request is { Success: [{ RequestPut: { Lease: 0 } put }], Failure: [] or [{ RequestRange: not null }] } && put.Key.Equals(KubernetesCompactionKey);

    private static bool PutsOn(long lease, TxnRequest? request) =>
        request is not null && request.Success.Concat(request.Failure).Any(operation => operation.RequestPut?.Lease == lease || PutsOn(lease, operation.RequestTxn));

    /// <summary>The space for deletions. Live data can be above the ceiling, after a limit was lowered. They then get a little between two compactions.</summary>
    private static long SpareMemory(MemoryPlan plan, long used, long history) => Math.Max(plan.StateBytesCeiling - used, plan.HeapBytes / 96 - history);

    private static long SpareDisk(DiskSpace disk, long used, long history) =>
        Math.Max(disk.Ceiling - used, Math.Min(disk.Reserve / 16 - history, disk.Capacity - disk.Reserve / 8 - used));

    private SpaceVerdict JudgeGrowth(InternalRaftRequest request, in WriteCost cost)
    {
        (StateMemory memory, DiskSpace disk) = (data.Memory, meter.Disk);
        if (!data.Quota.Allows(cost.QuotaBytes))
            return new(EtcdErrors.NoSpace, new(SpaceLimits.Quota, data.Quota.Bytes - cost.QuotaBytes));

        // Kubernetes compacts only after this write, which makes it a step that helps.
        bool helps = AnnouncesCompaction(request.Txn);
        if (helps ? memory.Bytes > memory.Plan.StateBytesCeiling + memory.Plan.DeletionReserve / 2 : memory.IsFull)
            return new(LimitErrors.StateIsFull, new(SpaceLimits.Memory, memory.Plan.StateBytesMax));
        if (memory.FullLease is not 0 and long lease && (request.Put?.Lease == lease || PutsOn(lease, request.Txn)))
            return new(LimitErrors.LeaseIsFull);
        long used = UsedDiskBytes;
        long left = disk.Limit + (helps ? disk.Reserve / 2 : 0) - used - cost.DiskBytes;
        if (left < 0)
            left += Math.Min(meter.ExemptPageBytes, disk.Reserve / 4);
        MajoritySpace majority = meter.MajorityAt(used);
        long? elsewhere = majority.LeftAfter(cost.DiskBytes);
        if (left >= 0 && !disk.IsExhausted)
            return new(null, DiskLeft: Math.Min(Math.Max(left, elsewhere ?? 0), majority.Pace));
        return elsewhere is { } bytes ? new(null, DiskLeft: bytes) : new(LimitErrors.DiskIsFull, new(SpaceLimits.Disk));
    }

    private SpaceVerdict JudgeDeletion(in WriteCost cost)
    {
        (MemoryPlan plan, long memory, DiskSpace disk, long pages) = (data.Memory.Plan, data.Memory.Bytes, meter.Disk, UsedDiskBytes);
        (long memoryLeft, long diskLeft) = (plan.StateBytesCeiling - memory - cost.MemoryBytes, disk.Ceiling - pages - cost.DiskBytes);
        long? elsewhere = meter.MajorityAt(pages).LeftAfter(cost.DiskBytes);
        diskLeft = Math.Max(diskLeft, elsewhere ?? diskLeft);
        if (memoryLeft >= 0 && (diskLeft >= 0 || elsewhere is not null))
            return new(null, null, memoryLeft, diskLeft);

        SpaceFacts facts = meter.Decide().Facts;
        if (cost.MemoryBytes > SpareMemory(plan, memory - facts.Memory.History, history: 0))
            return new(LimitErrors.TooLargeToApply);
        if (elsewhere is null && cost.DiskBytes > SpareDisk(disk, pages - facts.Pages.History, history: 0))
            return new(cost.DeletedKeys > 1 ? LimitErrors.TooLargeToApply : LimitErrors.DiskIsFull);
        memoryLeft = SpareMemory(plan, memory, facts.Memory.History) - cost.MemoryBytes;
        if (memoryLeft < 0)
            return new(LimitErrors.CompactFirst, new(SpaceLimits.Memory, facts.Memory.Used + memoryLeft, IsDeletion: true));
        if (elsewhere is not null)
            return new(null, null, memoryLeft, diskLeft);
        diskLeft = SpareDisk(disk, pages, facts.Pages.History) - cost.DiskBytes;
        return diskLeft < 0 ? new(LimitErrors.CompactFirst, new(SpaceLimits.Disk, facts.Pages.Used + diskLeft, IsDeletion: true)) : new(null, null, memoryLeft, diskLeft);
    }
}
