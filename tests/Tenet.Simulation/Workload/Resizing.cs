using Google.Protobuf.Collections;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;
using ListedMember = Tenet.Protocol.Etcdserverpb.Member;

namespace Tenet.Simulation.Workload;

/// <summary>
/// An operator brings a cluster to another size, one change at a time: adds a machine with an empty disk, as a learner or with a vote at once,
/// promotes learners, removes members, whose machines come back later under a new identifier.
/// </summary>
internal sealed class Resizing(World world, SeededRandom random)
{
    private static readonly TimeSpan Witnessed = TimeSpan.FromSeconds(1.5);

    private readonly Reconciliation _reconciliation = new(world);

    /// <summary>The number of voters that the operator wants.</summary>
    public int Voters { get; set; }

    /// <summary>Makes one change if one is needed. To be awaited by clients' code.</summary>
    /// <returns>Whether there was nothing left to do.</returns>
    public async Task<bool> StepAsync(SimMember asked)
    {
        MemberListRequest request = new() { Linearizable = true };
        MemberListResponse? list = await world.Operator.AskAsync<MemberListResponse>(asked, request);
        if (list is null || world.Load.IsStopping)
            return false;
        bool settled = _reconciliation.Follow(list.Members);
        if (world.Planned is { } plan)
            return settled && Replan(plan);
        ListedMember[] members = [.. list.Members.Where(member => !world.FindByUrl(member.PeerURLs[0])!.Options.IsStandby)];
        if (members.Length == Voters && members.All(static member => !member.IsLearner))
            return settled;
        if (await ChangeAsync(asked, members) is { } after)
            _reconciliation.Follow(after);
        return false;
    }

    /// <returns>True if the plan has the wanted size already.</returns>
    private bool Replan(PlannedCluster plan)
    {
        if (plan.Voters == Voters)
            return true;
        plan.Resize(Voters);
        return false;
    }

    private async Task<RepeatedField<ListedMember>?> ChangeAsync(SimMember asked, ListedMember[] list)
    {
        ListedMember? learner = list.FirstOrDefault(static member => member.IsLearner);
        if (learner is not null && random.Chance(0.9))
        {
            Tell(learner, "is promoted");
            MemberPromoteRequest promote = new() { ID = learner.ID };
            return (await world.Operator.AskAsync<MemberPromoteResponse>(asked, promote))?.Members;
        }

        if (learner is null && list.Length < Voters)
        {
            SimMember[] spare = [.. world.Members.Where(machine => !machine.Options.IsStandby && list.All(member => member.PeerURLs[0] != machine.PeerUrl))];
            if (spare.Length == 0)
                return null;
            MemberAddRequest add = new() { PeerURLs = { spare[random.Next(spare.Length)].PeerUrl }, IsLearner = random.Chance(0.7) };
            world.Trace.Add(world.Now, TraceKind.Fault, "", (int)FaultKind.MembershipChange, 0, $"{add.PeerURLs[0]} is added{(add.IsLearner ? " as a learner" : "")}");
            world.Healings.OperatorAdds(add.PeerURLs[0]);
            return (await world.Operator.AskAsync<MemberAddResponse>(asked, add))?.Members;
        }

        ListedMember victim = learner ?? list[random.Next(list.Length)];
        Tell(victim, "is removed");
        world.Load.Witness(Witnessed);
        KeepBusy();
        MemberRemoveRequest remove = new() { ID = victim.ID };
        if (random.Chance(0.8))
            CutOffOnceRemoved(victim.ID, world.FindByUrl(victim.PeerURLs[0])!, world.Now + Witnessed.Ticks);
        MemberRemoveResponse? removed = await world.Operator.AskAsync<MemberRemoveResponse>(asked, remove);
        if (removed is null)
            world.Load.Witness(TimeSpan.Zero);
        return removed?.Members;
    }

    /// <summary>Slows the loops, so that members apply the removal at different times, and later than that the entries committed with it.</summary>
    private void KeepBusy()
    {
        foreach (SimMember machine in world.Members)
        {
            machine.SlowLoop = random.Chance(0.3) ? null : "apply";
            machine.SlowTurns = (machine.SlowLoop is null ? 0.1 : 1) * random.NextDouble();
            world.After(Witnessed, () => machine.SlowTurns = 0);
        }
    }

    /// <summary>Cuts the removed member off as soon as another member knows of the removal. It then runs on until it stops by itself.</summary>
    private void CutOffOnceRemoved(ulong id, SimMember removed, long until)
    {
        if (world.Now > until || removed.MemberId != id)
            return;
        if (!world.Members.Any(other => other != removed && other.IsRunning && other.Member!.Engine.Data.Members.Current.WasRemoved(id)))
        {
            world.After(TimeSpan.FromMilliseconds(0.2), () => CutOffOnceRemoved(id, removed, until));
            return;
        }

        foreach (SimMember other in world.Members.Where(other => other != removed))
        {
            world.Network.Cut(removed, other);
            world.Network.Cut(other, removed);
        }

        world.After(Witnessed, world.Network.HealAll);
    }

    private void Tell(ListedMember member, string what) =>
        world.Trace.Add(world.Now, TraceKind.Fault, world.FindByUrl(member.PeerURLs[0])!.Name, (int)FaultKind.MembershipChange, 0, what);
}
