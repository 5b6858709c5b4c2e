using Tenet.Foundation.Randomness;
using Tenet.Server.Plans;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Worlds;
using ListedMember = Tenet.Protocol.Etcdserverpb.Member;

namespace Tenet.Simulation.Features;

/// <summary>The plan of an ordinary world. Its operator changes only the plan, and the leader adds, promotes and removes the members.</summary>
internal sealed class PlannedCluster(World world, SeededRandom random) : IPlanSource
{
    private readonly List<SimMember> _voters = [.. world.Members.Take(world.Plan.Members)];
    private FoundingMark? _mark;

    public bool RequiresAuthentication => false;

    public string AdviceAfterLoss => "Restore the cluster";

    public int Voters => _voters.Count;

    public bool Has(SimMember machine) => _voters.Contains(machine) || machine.Options.IsStandby;

    /// <summary>True if exactly the planned members are listed, each in its role.</summary>
    public bool IsReachedBy(IReadOnlyList<ListedMember> list) => list.Count == world.Members.Count(Has)
        && list.All(listed => world.FindByUrl(listed.PeerURLs[0]) is { } machine && Has(machine) && listed.IsLearner == machine.Options.IsStandby);

    public void Remove(SimMember voter) => _voters.Remove(voter);

    /// <summary>Any voter may become surplus, the leader too. New ones begin with empty disks.</summary>
    public void Resize(int voters)
    {
        while (_voters.Count > voters)
            _voters.RemoveAt(random.Next(_voters.Count));
        foreach (SimMember machine in world.Members.Where(machine => !Has(machine)).Take(voters - _voters.Count).ToArray())
        {
            _voters.Add(machine);
            machine.Wipe();
            machine.IsWanted = true;
            machine.Start();
        }

        world.Trace.Add(world.Now, TraceKind.Fault, "", (int)FaultKind.MembershipChange, voters, $"the plan has {string.Join(' ', _voters.Select(static voter => voter.Name))}");
    }

    public Task<ClusterPlan> ReadAsync(CancellationToken cancellation)
    {
        PlannedMember[] members = [.. world.Members.Where(Has).Select(static machine => new PlannedMember(machine.Name, machine.PeerUrl) { IsStandby = machine.Options.IsStandby })];
        foreach (PlannedMember member in members)
            world.Healings.OperatorAdds(member.PeerUrl);
        return Task.FromResult(new ClusterPlan(members) { SurplusUrls = [.. world.Members.Where(machine => !Has(machine)).Select(static machine => machine.PeerUrl)] });
    }

    public Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) => Task.FromResult(_mark);

    public Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation)
    {
        _mark = mark;
        return Task.CompletedTask;
    }
}
