using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Simulation.Worlds;
using ListedMember = Tenet.Protocol.Etcdserverpb.Member;

namespace Tenet.Simulation.Workload;

/// <summary>
/// Makes the machines follow the cluster's list of members, whatever became of the requests that changed it: who is listed runs, with an empty
/// disk if it is listed under a new identifier; who is not listed any more is shut down. The members of a plan join by themselves.
/// </summary>
internal sealed class Reconciliation(World world)
{
    private static readonly TimeSpan TimeToLeave = TimeSpan.FromSeconds(3);

    /// <summary>Asks for the list and follows it. To be awaited by clients' code.</summary>
    /// <returns>Whether the list was had and everybody listed runs already.</returns>
    public async Task<bool> RunAsync(SimMember asked)
    {
        MemberListRequest request = new() { Linearizable = true };
        MemberListResponse? list = await world.Operator.AskAsync<MemberListResponse>(asked, request);
        return list is not null && Follow(list.Members);
    }

    /// <summary>Like <see cref="RunAsync"/>, once the faults are over. While a damaged member is away, the list needs every voter that was added late.</summary>
    public async Task<bool> SettleAsync(SimMember asked)
    {
        if (await RunAsync(asked))
            return true;
        if (world.Members.Any(static machine => machine.IsWanted && machine.Injury.IsOpen) && world.Leader() is null)
            StartListed();
        return false;
    }

    /// <summary>
    /// Starts whoever is listed by the member that has applied most: a cluster whose newest voter was never started has no majority, and so
    /// nobody who could tell its list with certainty.
    /// </summary>
    public void StartListed()
    {
        // Read from that member's state, as from its log lines: it may be a learner, which refuses MemberList.
        Server.Member? asked = world.Members.Where(static member => member.IsRunning).MaxBy(static member => member.Member!.Status.AppliedIndex)?.Member;
        if (asked is not { Engine.Healing.Serves: true } || world.Planned is not null)
            return;
        ListedMember[] list = [.. asked.Members.Select(static member => new ListedMember { ID = member.Id, PeerURLs = { member.PeerUrls } })];
        foreach (SimMember machine in world.Members)
        {
            if (list.FirstOrDefault(member => member.PeerURLs[0] == machine.PeerUrl) is { } listed)
                BringUp(machine, listed, list);
        }
    }

    /// <summary>Follows a list that the cluster agreed on.</summary>
    public bool Follow(IReadOnlyList<ListedMember> list)
    {
        bool settled = world.Planned?.IsReachedBy(list) ?? true;
        foreach (SimMember machine in world.Members)
        {
            ListedMember? listed = list.FirstOrDefault(member => member.PeerURLs[0] == machine.PeerUrl);
            if (world.Planned?.Has(machine) == true)
                settled &= machine.IsRunning;
            else if (listed is null)
                settled &= TakeDown(machine);
            else if (world.Planned is null)
                settled &= BringUp(machine, listed, list);
        }

        return settled;
    }

    /// <summary>A removed member stops once it learns of its removal, and has time to inform the others. One that never learns of it is shut down.</summary>
    private bool TakeDown(SimMember machine)
    {
        machine.IsWanted = false;
        if (machine.Process is not { } process)
            return true;
        world.After(TimeToLeave, () =>
        {
            if (machine.Process == process && !machine.IsWanted)
                machine.Kill();
        });
        return false;
    }

    private bool BringUp(SimMember machine, ListedMember listed, IReadOnlyList<ListedMember> list)
    {
        if (machine.Owns(listed.ID))
        {
            // It was shut down because it was not listed for a moment: while it was replaced, or in an answer that came late.
            if (!machine.IsWanted && world.Plan.HasDamage)
                world.FaultMix.StartLater(machine);
            machine.IsWanted = true;
            if (machine.MemberId == 0 || (machine.Injury.ToLog && machine.Options.InitialClusterState == InitialClusterState.Existing))
                machine.Options = Joining(machine, list);
            return machine.IsRunning;
        }

        // Listed under an identifier that this machine never had: it joins, with nothing on its disk.
        world.Trace.Add(world.Now, TraceKind.Fault, machine.Name, (long)listed.ID, 0, "joins");
        machine.Wipe();
        machine.IsWanted = true;
        machine.BelongsTo = listed.ID;
        machine.Options = Joining(machine, list);
        machine.Start();
        return false;
    }

    /// <summary>One that joins has to be told of exactly the members that there are when it asks.</summary>
    private MemberOptions Joining(SimMember machine, IReadOnlyList<ListedMember> list) => machine.Options with
    {
        InitialClusterState = InitialClusterState.Existing,
        InitialCluster = [.. list.Select(member => new InitialMember(world.FindByUrl(member.PeerURLs[0])!.Name, [.. member.PeerURLs]))],
    };
}
