using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.State.Auth;

namespace Tenet.Server.Requests;

/// <summary>
/// Every write of a client passes here, because no member can refuse it once it is in the log. A write that does not fit the <see cref="SpaceRule"/> waits
/// while space is being freed. Otherwise it is refused, with the step that helps.
/// </summary>
internal sealed class SpaceAdmission(LocalMember member, MemberData data, SpaceMeter meter, Admission admission, Proposals proposals, BackendCommits commits)
{
    /// <summary>A write needs no reservation if so many like it would fit. Fewer can be under way.</summary>
    private const long WritesMax = 4 * (long)Admission.ApplyLagMax;

    /// <summary>The writes under way get only one part in so many of what is left, because the other members admit writes too.</summary>
    private const int Parts = 4;

    /// <summary>A write that needs less memory to apply is covered by the limit of the backend's batch.</summary>
    private const long LargeWriteBytes = 1 << 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly SpaceRule _rule = new(data, meter);
    private readonly Lock _lock = new();
    private long _reservedMemory;
    private long _reservedDisk;
    private (long Revision, Task Commit) _compaction = (-1, Task.CompletedTask);

    /// <returns>What is reserved for the write until it has been applied; null if it is far from all limits.</returns>
    /// <exception cref="RefusalException">It does not fit.</exception>
    public ValueTask<IDisposable?> AdmitAsync(InternalRaftRequest request, CallContext context, AuthIdentity who)
    {
        WriteCost cost = _rule.CostOf(request);
        SpaceVerdict verdict = _rule.Judge(request, cost);
        bool isSmall = cost.ApplyBytes < LargeWriteBytes && cost.MemoryBytes <= verdict.MemoryLeft / WritesMax && cost.DiskBytes <= verdict.DiskLeft / WritesMax;
        if (verdict.Refusal is null && isSmall)
            return default;

        // A write that waits for space can cost history or raise an alarm.
        return proposals.IsTooLarge(request, who) ? throw EtcdErrors.RequestTooLarge.ToException() : ReserveAsync(request, cost, context);
    }

    private async ValueTask<IDisposable?> ReserveAsync(InternalRaftRequest request, WriteCost cost, CallContext context)
    {
        await AwaitSpaceAsync(request, cost, context);
        CallAccount account = context.Account;
        long charged = cost.ApplyBytes < LargeWriteBytes ? 0 : Math.Min(cost.ApplyBytes, account.Budget.ReservationMax);
        try
        {
            if (charged > 0)
                await account.ReserveAsync(charged, context.Cancellation);
            return new Reservation(this, cost, account, charged);
        }
        catch
        {
            Release(cost);
            throw;
        }
    }

    private async ValueTask AwaitSpaceAsync(InternalRaftRequest request, WriteCost cost, CallContext context)
    {
        TimeSpan end = member.Now + member.Options.RequestTimeout;
        DiskSpace diskAtStart = meter.Disk;

        // Space may have been freed between a verdict and the question whether any will be. So a refusal takes a second verdict.
        bool isHopeless = false;
        while (!TryReserve(request, cost, out SpaceVerdict verdict))
        {
            if (isHopeless && verdict.Refusal is { } refusal)
            {
                if (refusal == EtcdErrors.NoSpace)
                    await admission.RaiseNoSpaceAsync();
                throw refusal.ToException();
            }

            if (member.Now >= end || member.StoppingToken.IsCancellationRequested)
                throw EtcdErrors.TooManyRequests.ToException();
            context.Cancellation.ThrowIfCancellationRequested();
            isHopeless = !await TryWaitAsync(verdict, isDiskStale: ReferenceEquals(diskAtStart, meter.Disk));
        }
    }

    /// <summary>Waits a moment: for the writes under way, for the members' reports, or for space. Upkeep sees meanwhile what is wanted.</summary>
    private async ValueTask<bool> TryWaitAsync(SpaceVerdict verdict, bool isDiskStale)
    {
        if (verdict.Refusal is null)
            await Task.Delay(Pause, member.Clock);
        if (verdict.Wait is not { } wait)
            return verdict.Refusal is null;
        meter.AddWaiting(wait, 1);
        try
        {
            // Somebody may just have freed the disk.
            bool awaitsMeasurement = isDiskStale && wait.Limit == SpaceLimits.Disk;
            if (!awaitsMeasurement && !IsBeingFreed(wait.Limit))
                return false;
            await Task.Delay(Pause, member.Clock);
            return true;
        }
        finally
        {
            meter.AddWaiting(wait, -1);
        }
    }

    private bool IsBeingFreed(string limit)
    {
        if (meter.IsDamaged)
            return false;
        if (limit == SpaceLimits.Disk && meter.Disk is { IsLogFull: true, IsLogShrinking: true })
            return true;

        // In this order: a compaction that begins during the decision leaves the sizes unsettled.
        if (meter.HasUpkeep)
            return meter.Decide().Frees(limit) || !meter.IsSettled;

        // etcd's quota does not wait.
        return limit != SpaceLimits.Quota && (data.Store.HasCompactionWork || (limit == SpaceLimits.Disk && !IsCompactionCommitted()));
    }

    /// <summary>A compaction that has ended frees its last pages only with the next commit.</summary>
    private bool IsCompactionCommitted()
    {
        long revision = data.Store.CompactRevision;
        lock (_lock)
        {
            if (_compaction.Revision < revision && !data.Store.HasCompactionWork)
                _compaction = (revision, commits.CommitAsync());
            return _compaction.Revision >= revision && _compaction.Commit.IsCompleted;
        }
    }

    /// <summary>The verdict is taken under the lock, so that each other write counts at least once: in the state, or as reserved.</summary>
    private bool TryReserve(InternalRaftRequest request, in WriteCost cost, out SpaceVerdict verdict)
    {
        lock (_lock)
        {
            verdict = _rule.Judge(request, cost);
            if (verdict.Refusal is not null || Parts * _reservedMemory > verdict.MemoryLeft || Parts * _reservedDisk > verdict.DiskLeft)
                return false;
            (_reservedMemory, _reservedDisk) = (_reservedMemory + cost.MemoryBytes, _reservedDisk + cost.DiskBytes);
            return true;
        }
    }

    private void Release(in WriteCost cost)
    {
        lock (_lock)
            (_reservedMemory, _reservedDisk) = (_reservedMemory - cost.MemoryBytes, _reservedDisk - cost.DiskBytes);
    }

    private sealed class Reservation(SpaceAdmission owner, WriteCost cost, CallAccount account, long charged) : IDisposable
    {
        public void Dispose()
        {
            owner.Release(cost);
            account.Charge(-charged);
        }
    }
}
