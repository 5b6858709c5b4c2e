using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>An operator who is called when a write is refused for space, and does what the members decide. It never raises a quota or a memory limit.</summary>
internal sealed class Caretaker(World world, ClientPort port, SeededRandom random)
{
    private const int CallsTogether = 64;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>The keys of the tenant and the hoarder are those that nobody needs.</summary>
    private static readonly ByteString First = ByteString.CopyFromUtf8("t");
    private static readonly ByteString End = ByteString.CopyFromUtf8("v");

    private readonly Session _session = new(world, port, random, MaxWait);
    private SimMember? _refusing;

    /// <summary>True while it lets the cluster stay full.</summary>
    public bool IsAway { get; set; }

    /// <summary>For the report of a failed run.</summary>
    public string LastDecision { get; private set; } = "none";

    private ReferenceState Reference => world.Checker!.Reference;

    public void Call(SimMember refusing) => _refusing = refusing;

    public async Task RunAsync()
    {
        while (!world.Load.IsStopping)
        {
            await world.Delay(random.NextDouble() * TimeSpan.FromSeconds(2));
            foreach (SimMember asking in world.Members.Where(each => NeedsSpaceToHeal(each) || NeedsSpaceToCatchUp(each)))
                asking.EnlargeDisk();
            (SimMember? machine, _refusing) = (_refusing, null);
            if (!IsAway && machine is not null)
                await HelpAsync(machine);
        }
    }

    private static bool NeedsSpaceToHeal(SimMember machine) => machine is { Injury.WasEverStruck: true, HasFullDisk: false }
        && (machine.Member?.Engine.Healing.Step.ToString() ?? machine.LastFailure).Contains("enlarge the volume", StringComparison.OrdinalIgnoreCase);

    private bool NeedsSpaceToCatchUp(SimMember machine) => world.FaultMix.IsOver && machine.LastSnapshotFailure.Contains("enlarge the volume", StringComparison.Ordinal);

    private async Task HelpAsync(SimMember refusing)
    {
        if (await FollowAsync(refusing) is not { } space)
            return;
        foreach (SimMember other in world.Members.Where(machine => machine != refusing && space.Decision.AlarmMembers.Contains(machine.MemberId)))
            await FollowAsync(other);
        if (space.IsQuotaForBytesInUse)
            return;
        foreach (ulong id in space.Decision.AlarmMembers)
            await world.Operator.AskAsync<AlarmResponse>(refusing, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = id, Alarm = AlarmType.Nospace });
    }

    private async Task<SpaceResponse?> FollowAsync(SimMember machine)
    {
        if ((await port.CallAsync<SpaceResponse>(machine, new SpaceRequest { Limit = 1 }, MaxWait)).Response is not { } space)
            return null;
        LastDecision = $"{machine.Name} at {(int)world.Time.TotalSeconds} s: {space.Decision}";
        world.Trace.Add(world.Now, TraceKind.Client, "usage", machine.Index, 0, LastDecision);
        if (space.Decision.Limits.FirstOrDefault(static limit => limit.Steps.Count > 0) is not { } nearest)
            return space;
        if (!machine.Options.IsStandby)
            _session.Target = machine;

        // To raise a limit is the last resort.
        bool hasActed = false;
        foreach (string step in nearest.Steps)
            hasActed |= await TakeAsync(step, machine);
        if (!hasActed && nearest.Steps.Contains(SpaceSteps.Raise) && (nearest.Name == SpaceLimits.Disk || nearest.Summary.Contains("no space for a copy", StringComparison.Ordinal)))
            machine.EnlargeDisk();
        return space;
    }

    /// <returns>False if there was nothing to do.</returns>
    private async Task<bool> TakeAsync(string step, SimMember machine) => step switch
    {
        SpaceSteps.Compact => await CompactAsync(),
        SpaceSteps.Defragment => await world.Operator.AskAsync<DefragmentResponse>(machine, new DefragmentRequest()) is not null,
        SpaceSteps.DeleteKeys => await DeleteKeysAsync(),
        SpaceSteps.RevokeLeases => await RemoveAsync(FeatureEvent.AdvisedRevocations, HoardedLeases(), id => _session.CallAsync<LeaseRevokeResponse>(new LeaseRevokeRequest { ID = id })),
        SpaceSteps.DeleteUsers => await RemoveAsync(FeatureEvent.AdvisedUserDeletions, HoardedUsers(), DeleteUserAsync),
        SpaceSteps.Raise or SpaceSteps.Repair => false,
        _ => throw new SimulationFailedException($"{machine.Name} advises the unknown step {step}"),
    };

    private async Task<bool> CompactAsync()
    {
        await _session.CallAsync<CompactionResponse>(new CompactionRequest { Revision = Reference.Keys.Revision, Physical = true });
        world.Features.Add(FeatureEvent.AdvisedCompactions, _session.LastError is null);
        return _session.LastError != EtcdErrors.Compacted;
    }

    /// <summary>It tries all keys at once, and then does what the refusals say.</summary>
    private async Task<bool> DeleteKeysAsync()
    {
        ByteString[] keys = [.. Reference.Keys.Range(First, End, Reference.Keys.Revision).Select(static pair => pair.Key)];
        for (int done = 0, part = keys.Length; done < keys.Length;)
        {
            DeleteRangeRequest request = new() { Key = keys[done], RangeEnd = keys.ElementAtOrDefault(done + part) ?? End };
            if (await _session.CallAsync<DeleteRangeResponse>(request) is not null)
            {
                world.Features.Add(part < keys.Length ? FeatureEvent.DeletionsInParts : FeatureEvent.AdvisedDeletions);
                done += part;
            }
            else if (_session.LastError == LimitErrors.TooLargeToApply && part > 1)
            {
                part /= 2;
            }
            else if (_session.LastError != LimitErrors.CompactFirst || !await CompactAsync())
            {
                break;
            }
        }

        return keys.Length > 0;
    }

    private long[] HoardedLeases() => [.. Reference.Leases.Where(static lease => lease is { TtlSeconds: Hoarder.LeaseSeconds, EndedIndex: 0 }).Select(static lease => lease.Id)];

    private string[] HoardedUsers() => [.. Reference.Auth.Users.Where(static name => name.StartsWith(Hoarder.Prefix, StringComparison.Ordinal))];

    private async Task<AuthUserDeleteResponse?> DeleteUserAsync(string name) =>
        (await port.CallAsync<AuthUserDeleteResponse>(_session.Target, new AuthUserDeleteRequest { Name = name }, MaxWait)).Response;

    private async Task<bool> RemoveAsync<TItem, TResponse>(FeatureEvent what, TItem[] items, Func<TItem, Task<TResponse?>> remove)
        where TResponse : class
    {
        foreach (TItem[] some in items.Chunk(CallsTogether))
        {
            if (Array.TrueForAll(await Task.WhenAll(some.Select(remove)), static answer => answer is null))
                break;
            world.Features.Add(what);
        }

        return items.Length > 0;
    }
}
