using Tenet.Foundation.Files.Simulation;
using Tenet.Server;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.BadDays;

/// <summary>Faults with a common cause, which strike several members or all at once.</summary>
internal sealed class CommonFaults(Site site, MemberRunbooks runbooks)
{
    public void SlowDisks()
    {
        TimeSpan sync = site.Election * (0.3 + 1.5 * site.Script.NextDouble());
        site.Tell(null, $"every sync takes up to {sync}");
        site.Roster.ForEach(machine => (machine.DiskTimeMin, machine.DiskTimeMax) = (sync.Ticks / 2, sync.Ticks));
        site.Pass(5, 20);
        site.Roster.ForEach(machine => (machine.DiskTimeMin, machine.DiskTimeMax) = site.World.Plan.DiskTime);
    }

    public void FullDisks()
    {
        site.Tell(null, "all disks are full");
        site.Roster.ForEach(static machine => machine.Disk.CapacityBytes = machine.Disk.OccupiedBytes);

        // The light load alone may fit into the space that the files have.
        foreach (SimMember machine in site.Shuffled())
        {
            site.Await(() => site.Load.WriteAsync(machine, 32 << 10));
            site.Pass(1, 3);
        }

        site.MayInterrupt();
        foreach (SimMember machine in site.Shuffled())
        {
            site.Tell(machine, "its volume is enlarged");
            machine.Disk.CapacityBytes = long.MaxValue;
            site.Pass(0, 2);
        }
    }

    public void PowerLoss()
    {
        for (int left = site.Script.Next(1, 4); left > 0; left--)
        {
            List<SimMember> order = site.Shuffled();
            order.ForEach(Site.PowerOff);
            site.StartEach(order, Gap());
            site.Pass(0, 3);
        }
    }

    /// <summary>The leader lives and keeps its clients, but its peer port refuses connections. So its peers take it for ended.</summary>
    public void CutOffLeader()
    {
        SimMember leader = site.Shuffled(leaderLast: true)[^1];
        site.CutOff(leader);
        site.World.RunUntil(site.World.Now + site.World.Plan.Network.DelayMax);
        foreach (SimMember other in site.Roster.Where(machine => machine != leader && machine.IsRunning))
            other.Process!.Run(() => other.Process.Transport.Local!.ReportGone(leader.MemberId));
        site.Pass(6, 9);
        site.World.Network.HealAll();
    }

    /// <summary>Volumes are put back to snapshots that were taken at one moment.</summary>
    public void RollBack(bool sparesLeader)
    {
        Dictionary<SimMember, SimFileSystem> images = TakeImages();
        long imaged = site.Roster.Max(Site.RevisionOf);
        site.Pass(1, 4);
        int most = site.Roster.Count - (sparesLeader ? 1 : 0);
        int count = sparesLeader && site.Script.Chance(0.5) ? most : site.Script.Next(1, most + 1);
        List<SimMember> victims = site.Shuffled(sparesLeader)[..count];
        site.Promises.GiveUpAfter(Math.Max(imaged, AppliedWithout(victims)));
        victims.ForEach(machine => site.Exchange(machine, images[machine], "its volume is rolled back"));
        if (sparesLeader && site.Script.Chance(0.4))
            StartFarFromOthers(victims);
        BringBack(victims);
    }

    /// <summary>The cluster grows or shrinks after the snapshots. The volumes that go back were no majority then, unless their member was alone.</summary>
    public void RollBackAcrossChange()
    {
        Dictionary<SimMember, SimFileSystem> images = TakeImages();
        site.Pass(0, 2);
        int[] sizes = [.. Enumerable.Range(2, Math.Min(5, site.World.Members.Count) - 1).Where(size => size != images.Count)];
        runbooks.Resize(sizes[site.Script.Next(sizes.Length)]);
        site.Pass(1, 4);
        int most = Math.Max(1, Math.Min(images.Count, site.Roster.Count) / 2);
        List<SimMember> victims = [.. site.Shuffled().Where(images.ContainsKey).Take(site.Script.Next(1, most + 1))];
        site.Promises.GiveUpAfter(AppliedWithout(victims));
        victims.ForEach(machine => site.Exchange(machine, images[machine], "its volume is rolled back"));
        BringBack(victims);
    }

    /// <summary>A fourth voter is added. Before it starts, one of the three is rolled back, and the cluster must recover without the fourth.</summary>
    public void StrikeWhileGrowing()
    {
        Dictionary<SimMember, SimFileSystem> images = TakeImages();
        site.Pass(0, 2);
        runbooks.AddVoter(beforeItsStart: () =>
        {
            site.AwaitWhole();
            if (site.Script.Chance(0.5))
                images = TakeImages();
            site.Pass(1, 4);
            List<SimMember> victims = site.Shuffled()[..1];
            site.Promises.GiveUpAfter(AppliedWithout(victims));
            site.Exchange(victims[0], images[victims[0]], "its volume is rolled back");
            BringBack(victims);
        });
    }

    /// <summary>Volumes are empty, and their services start again. One member at least keeps its data.</summary>
    public void Wipe()
    {
        List<SimMember> victims = site.Shuffled()[..site.Script.Next(1, site.Roster.Count)];
        site.Promises.GiveUpAfter(AppliedWithout(victims));

        // With the state "new", an empty majority bootstraps another cluster, and so does a member with an outdated list.
        bool keepsFlags = site.Script.Chance(0.5) && victims.Count <= site.Roster.Count / 2;
        foreach (SimMember machine in victims)
        {
            site.Exchange(machine, new SimFileSystem(), "its volume is wiped");
            bool listsAll = machine.Options.InitialCluster.Select(static member => member.Name).ToHashSet().SetEquals(site.Roster.Select(static member => member.Name));
            if (!keepsFlags || !listsAll)
                site.Configure(machine, InitialClusterState.Existing);
        }

        BringBack(victims);
    }

    /// <summary>The machines boot for longer than a leader lasts without a quorum. They then reach each other well before they reach the others.</summary>
    private void StartFarFromOthers(List<SimMember> victims)
    {
        site.Pass(2, 3);
        site.Tell(null, "the rolled-back members start, and their first connections to the others are slow");
        foreach (SimMember victim in victims)
        {
            foreach (SimMember other in site.Roster.Except(victims))
            {
                site.World.Network.Cut(victim, other);
                site.World.Network.Cut(other, victim);
            }
        }

        victims.ForEach(Site.Start);
        site.Pass(0.5, 1.5);
        site.World.Network.HealAll();
    }

    /// <summary>If a majority has forgotten, the members may wait for a person. That one forces a cluster from the member that has applied most.</summary>
    private void BringBack(List<SimMember> victims)
    {
        int size = site.Roster.Count;
        site.StartEach(victims.FindAll(static machine => !machine.IsWanted), Gap());
        try
        {
            site.AwaitWhole();
        }
        catch (StuckException) when (victims.Count > size / 2 && victims.Count < size)
        {
            if (site.Roster.Exists(site.Serves))
                throw;
            SimMember survivor = site.Roster.Except(victims).MaxBy(Site.RevisionOf)!;
            site.Stop(site.Roster.FindAll(machine => machine != survivor));
            site.HadToForce = true;
            runbooks.ForceFrom(survivor);
        }
    }

    private Dictionary<SimMember, SimFileSystem> TakeImages() => site.Roster.ToDictionary(static machine => machine, machine => machine.Disk.Crash(site.Script.Fork()));

    private long AppliedWithout(List<SimMember> victims) => site.Roster.Except(victims).Select(Site.RevisionOf).DefaultIfEmpty().Max();

    /// <summary>Machines come back while the leader still leads, or after it has stepped down.</summary>
    private double Gap() => site.Script.Chance(0.6) ? 0.2 : 3;
}
