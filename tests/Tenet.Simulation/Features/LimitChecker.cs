using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;
using Tenet.Wal.Reading;

namespace Tenet.Simulation.Features;

/// <summary>Follows one process: its state and its log stay within their bounds, and no limit refuses what frees space.</summary>
internal sealed class LimitChecker(SimProcess process)
{
    private static readonly TimeSpan PurgeMax = TimeSpan.FromSeconds(2);

    private readonly MemoryPlan _plan = MemoryPlan.Of(process.Machine.Options);
    private WalSegment? _newest;
    private (WalSegment Segment, TimeSpan GoneBy)? _surplus;

    /// <summary>A Raft snapshot is announced before it is saved. The one before it is saved for certain.</summary>
    private (ulong Saved, ulong Announced) _snapshots;

    private MemberEngine Engine => process.Member!.Engine;

    /// <summary>Counts a refusal for space, and calls the caretaker.</summary>
    public static void Refused(World world, SimMember machine, IMessage request, EtcdError error)
    {
        if (!Refusals.IsForSpace(error))
            return;
        if (request is CompactionRequest or DefragmentRequest or LeaseRevokeRequest or AuthUserDeleteRequest or AuthRoleRevokePermissionRequest or AuthenticateRequest or AlarmRequest)
            world.Fail(new Violation(CheckerNames.Limits, $"{machine.Name} refuses a {request.GetType().Name}: {error.Message}"));
        if (error == LimitErrors.DiskIsFull)
            world.Majority.OnDiskTrouble(machine, $"refuses a {request.GetType().Name}");
        world.Features.Add(FeatureEvent.MemoryRefusals, error == LimitErrors.StateIsFull);
        world.Features.Add(FeatureEvent.DiskRefusals, error == LimitErrors.DiskIsFull);
        world.Features.Add(FeatureEvent.NoSpaceRefusals, error == EtcdErrors.NoSpace);
        world.Features.Add(FeatureEvent.RefusedDeletions, error == LimitErrors.CompactFirst);
        if (world.Plan.Features is not null)
            world.Load.Caretaker.Call(machine);
    }

    public void AfterTurn(string turn)
    {
        if (turn == "apply")
            CheckState();
        else if (turn == "purge")
            CheckSegments();
    }

    /// <summary>At rest, the part of the log that no purge may take is within its bytes. The last snapshot may still be under way.</summary>
    public void Finish()
    {
        long bytes = process.World.Checker?.Reference.BytesAfter(Engine.Healing.Database.SnapshotIndex) ?? 0;
        if (bytes > 2 * _plan.CatchUpBytes)
            throw new CheckFailedException(Broken($"has {bytes} bytes of log after its last snapshot, and may have {_plan.CatchUpBytes}"));
    }

    /// <summary>It adds the parts up itself, so that it notices one which the admission leaves out.</summary>
    private void CheckState()
    {
        long bytes = Engine.Data.Store.MemoryBytes + Engine.Data.Lessor.MemoryBytes + Engine.Data.Auth.MemoryBytes;
        long bound = _plan.StateBytesCeiling + _plan.DeletionReserve;
        if (bytes > bound)
            Fail($"has {bytes} bytes of state, and may have {bound}");
    }

    /// <summary>When a segment begins, those beyond --max-wals must go, unless a restart or the archive needs them.</summary>
    private void CheckSegments()
    {
        (SimMember machine, TimeSpan now) = (process.Machine, process.World.Time);
        if (Engine.Healing.Database.SnapshotIndex != _snapshots.Announced)
            _snapshots = (_snapshots.Announced, Engine.Healing.Database.SnapshotIndex);
        IReadOnlyList<WalSegment> segments = WalSegment.Of(machine.Disks, machine.Options.EffectiveWalDirectory);
        bool hasSurplus = segments.Count > machine.Options.MaxWalFiles && segments[1].FirstIndex < _snapshots.Saved && segments.Count > (Engine.Hooks.LogClaim?.SegmentsNeeded ?? 0);

        // A restart needs them until the log has the snapshot's record, and a frozen log can be several behind.
        hasSurplus &= Engine.Inboxes.Log.Snapshots.Count == 0;
        if (!hasSurplus || _surplus?.Segment != segments[0])
            _surplus = null;
        if (hasSurplus && segments[^1] != _newest)
            _surplus ??= (segments[0], now + PurgeMax);
        _newest = segments[^1];
        if (now > _surplus?.GoneBy)
            Fail($"still has the segment {segments[0].Path}, as one of {segments.Count}");
    }

    private Violation Broken(string message) => new(CheckerNames.Limits, $"{process.Machine.Name} {message}");

    private void Fail(string message) => process.World.Fail(Broken(message));
}
