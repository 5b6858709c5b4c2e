using Google.Protobuf;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Simulation.Worlds;
using ListedMember = Tenet.Protocol.Etcdserverpb.Member;

namespace Tenet.Simulation.BadDays;

/// <summary>The runbooks that change the membership: grow, shrink, replace, and force a new cluster.</summary>
internal sealed class MemberRunbooks(Site site)
{
    private int _calls;

    private SimMember Spare => site.World.Members.Except(site.Roster).First();

    public void Resize(int voters)
    {
        while (site.Roster.Count < voters)
            Add(Spare);
        while (site.Roster.Count > voters)
        {
            Remove(site.Shuffled()[0]);
            site.AwaitWhole();
        }
    }

    public void Grow()
    {
        MakeSpare();
        Resize(Math.Min(site.Roster.Count + site.Script.Next(1, 3), Math.Min(5, site.World.Members.Count)));
    }

    public void AddVoter(Action beforeItsStart)
    {
        Join(Spare, asLearner: false, beforeItsStart);
        site.AwaitWhole();
    }

    public void Shrink() => Resize(site.Script.Next(1, site.Roster.Count));

    /// <summary>Removes a member that runs, is dead or has lost its disk, and adds its machine or another.</summary>
    public void Replace()
    {
        SimMember victim = site.Shuffled()[0];
        if (site.Roster.Count > 2 && site.Script.Chance(0.8))
            Lose(victim);
        site.Pass(0, 6);
        Remove(victim);
        Add(site.Script.Chance(0.7) ? victim : site.World.Members.Except(site.Roster).Last());
    }

    /// <summary>All members but one are lost. The operator forces a cluster from that one, and lets it grow again.</summary>
    public void Force(bool fromLearner)
    {
        SimMember survivor = fromLearner ? AddLearner() : site.Shuffled()[0];
        List<SimMember> lost = site.Roster.FindAll(machine => machine != survivor);
        site.Promises.GiveUpAfter(Site.RevisionOf(survivor));
        lost.ForEach(Lose);
        site.Pass(1, 6);
        if (site.Script.Chance(0.5))
            site.Stop(lost);
        ForceFrom(survivor);
        Resize(site.Script.Next(2, 4));
        site.Stop([.. lost.Except(site.Roster)]);
    }

    public void ForceFrom(SimMember survivor)
    {
        site.Insist($"a start of {survivor.Name}", () => survivor.IsRunning);
        long applied = Site.RevisionOf(survivor);
        site.Stop(survivor);
        site.Promises.GiveUpAfter(applied);
        site.Promises.ForbidRepeats();
        site.Roster.RemoveAll(machine => machine != survivor);
        site.Tell(survivor, "is started with --force-new-cluster");
        survivor.Options = survivor.Options with { ForceNewCluster = true };
        Site.Start(survivor);
        if (site.Script.Chance(0.3))
        {
            site.Pass(0, site.Script.Chance(0.5) ? 0.01 : 2);
            Site.PowerOff(survivor);
            Site.Start(survivor);
        }

        site.AwaitWhole();
        survivor.Options = survivor.Options with { ForceNewCluster = false };
        site.MayInterrupt();
    }

    /// <summary>The machine stays off, or its service starts again on an empty disk.</summary>
    private void Lose(SimMember machine)
    {
        Site.PowerOff(machine);
        if (site.Script.Chance(0.3))
            return;
        site.Exchange(machine, new SimFileSystem(), "loses its disk");
        site.Configure(machine, InitialClusterState.Existing);
        Site.Start(machine);
    }

    private void MakeSpare() => Resize(Math.Min(site.Roster.Count, site.World.Members.Count - 1));

    private SimMember AddLearner()
    {
        MakeSpare();
        SimMember learner = Spare;
        Join(learner, asLearner: true);
        site.Insist($"the learner {learner.Name}", () => learner.IsServing);
        site.Pass(1, 2);
        return learner;
    }

    private void Add(SimMember machine)
    {
        Join(machine, site.Script.Chance(0.5));
        site.Insist($"the promotion of {machine.Name}", () => Change(machine, (asked, listed) =>
            listed is not null && (!listed.IsLearner || Ask<MemberPromoteResponse>(asked, new MemberPromoteRequest { ID = listed.ID }) is not null)));
        site.AwaitWhole();
    }

    private void Join(SimMember machine, bool asLearner, Action? beforeItsStart = null)
    {
        site.Stop(machine);
        site.Tell(machine, asLearner ? "is added as a learner" : "is added");
        MemberAddRequest add = new() { PeerURLs = { machine.PeerUrl }, IsLearner = asLearner };
        site.Insist($"the addition of {machine.Name}", () => Change(machine, (asked, listed) => listed is not null || Ask<MemberAddResponse>(asked, add) is not null));
        beforeItsStart?.Invoke();
        site.Roster.Add(machine);
        site.Pass(0, 2);
        site.MayInterrupt();

        // A start that was refused leaves no log, and etcd then needs nothing deleted.
        site.DeleteData(machine, onlyWithLog: site.Script.Chance(0.5));
        site.Configure(machine, InitialClusterState.Existing);
        Site.Start(machine);
        site.Pass(0, 0.3);
        site.MayInterrupt();
    }

    private void Remove(SimMember machine)
    {
        site.Tell(machine, "is removed");
        RemoveListed(machine);

        // The last voter must remember that it needs no other.
        if (site.Roster.Count == 2 && site.Script.Chance(0.5))
        {
            Site.PowerOff(machine);
            site.MayInterrupt(chance: 1);
        }

        site.Pass(0, 2);
        site.Stop(machine);

        // It may have got a new ID by itself meanwhile.
        RemoveListed(machine);
        site.Roster.Remove(machine);
        site.MayInterrupt();
    }

    private void RemoveListed(SimMember machine) => site.Insist($"the removal of {machine.Name}", () => Change(machine, (asked, listed) =>
        listed is null || Ask<MemberRemoveResponse>(asked, new MemberRemoveRequest { ID = listed.ID }) is not null));

    /// <summary>Looks a machine up in another member's list before each attempt, since an earlier one may have succeeded without an answer.</summary>
    private bool Change(SimMember machine, Func<SimMember, ListedMember?, bool> attempt)
    {
        List<SimMember> others = site.Roster.FindAll(other => other != machine && DayLoad.Listens(other));
        if (others.Count == 0)
            return false;
        SimMember asked = others[_calls++ % others.Count];
        return Ask<MemberListResponse>(asked, new MemberListRequest { Linearizable = true }) is { } list
            && attempt(asked, list.Members.FirstOrDefault(listed => listed.PeerURLs.Contains(machine.PeerUrl)));
    }

    private T? Ask<T>(SimMember asked, IMessage request)
        where T : class, IMessage, new() => site.Await(() => site.World.Operator.AskAsync<T>(asked, request));
}
