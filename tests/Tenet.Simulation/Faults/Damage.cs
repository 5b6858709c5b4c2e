using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;
using Tenet.State.Members;

namespace Tenet.Simulation.Faults;

/// <summary>
/// Bits flip in the files of running and stopped members, and disks are wiped, put back or mounted late. It stays within what the documentation says
/// heals by itself: a majority keeps its logs, and one member keeps its database.
/// </summary>
internal sealed class Damage(World world, SeededRandom random) : Fault(world, random, FaultKind.Damage, TimeSpan.FromSeconds(3))
{
    private const int VotersMin = 3;

    /// <summary>Before this time a new member's name may not be durable on its peers, and nobody could tell that it has run.</summary>
    private static readonly TimeSpan KnownAfter = TimeSpan.FromSeconds(5);

    private IEnumerable<SimMember> Machines => World.Members.Where(static machine => machine.IsWanted);

    private bool ChangesMembers => World.Plan.ChangesMembers;

    protected override void Strike()
    {
        foreach (SimMember machine in Machines.Where(static machine => machine is { IsServing: true, Injury.IsOpen: false }).Where(_ => Random.Chance(0.3)))
            TakeImage(machine);
        if (World.Listed() is not { Voters.Count: >= VotersMin } cluster || cluster.Members.Any(static listed => listed.Name.Length == 0))
            return;

        // The members that run may not have heard of a removal yet.
        if (cluster.Members.Any(listed => World.FindByUrl(listed.PeerUrls[0]) is not { IsWanted: true }))
            return;
        int injured = Machines.Count(static machine => machine.Injury.IsOpen);
        if (injured >= (ChangesMembers ? 1 : cluster.Voters.Count - 1) || Machines.Any(static machine => machine.Injury.IsMiswritten))
            return;
        if (Pick(machine => IsKnown(machine, cluster) && !machine.Injury.IsOpen) is { } victim)
            Strike(victim, mayForget: Machines.Count(static machine => machine.Injury.ToLog) < (cluster.Voters.Count - 1) / 2);
    }

    protected override void TakeBack()
    {
        foreach (SimMember machine in World.Members)
            Mount(machine);
    }

    private bool IsKnown(SimMember machine, ClusterView cluster) =>
        machine.IsWanted && cluster.Find(machine.Injury.Serving.Id) is not null && World.Now - machine.Injury.Serving.Since > KnownAfter.Ticks;

    private void Strike(SimMember victim, bool mayForget)
    {
        switch (Random.Next(mayForget ? 12 : 5))
        {
            case <= 2 when mayForget || victim.Injury.ToSnapshotOf != victim.MemberId:
                FlipInDatabase(victim);
                break;
            case 3:
                FlipInSnapshot(victim);
                break;
            case 4 or 5 when MayMiswrite():
                Miswrite(Random.Chance(0.5) ? Leader() ?? victim : victim);
                break;
            case 6 or 7:
                FlipInLog(victim);
                break;
            case 8 or 9:
                Empty(victim, isMountedLate: Random.Chance(0.5));
                break;
            case 10 or 11 when victim.Injury.Image is { } image && AllHaveWhatItHas(victim):
                PutBack(victim, image.Disk, image.Id);
                break;
        }

        if (victim.Injury.ToLog && ChangesMembers && World.Planned is null && Random.Chance(0.5))
            Remove(victim);
    }

    private void FlipInDatabase(SimMember victim)
    {
        if (!victim.Disk.FileExists(victim.Options.BackendPath))
            return;
        if (Random.Chance(0.3))
            Restart(victim);
        victim.Injury.ToDatabase = true;
        Struck(victim, $"a bit flips in the database at {FileDamage.FlipBit(victim.Disk, victim.Options.BackendPath, Random)}");
        if (victim.Injury.ToSnapshotOf == victim.MemberId)
            MayForget(victim);
    }

    private void FlipInSnapshot(SimMember victim)
    {
        if (victim.Disk.List(victim.Options.SnapshotDirectory).LastOrDefault(static name => name.EndsWith(".snap", StringComparison.Ordinal)) is not { } name)
            return;
        victim.Injury.ToSnapshotOf = victim.MemberId;
        Struck(victim, $"a bit flips in {name} at {FileDamage.FlipBit(victim.Disk, $"{victim.Options.SnapshotDirectory}/{name}", Random)}");
    }

    private void FlipInLog(SimMember victim)
    {
        SimFileSystem disk = victim.Disks.Of(victim.Options.EffectiveWalDirectory);
        string[] names = [.. disk.List(victim.Options.EffectiveWalDirectory).Where(static name => name.EndsWith(".wal", StringComparison.Ordinal))];
        string name = Random.Chance(0.7) ? names[^1] : names[Random.Next(names.Length)];
        MayForget(victim);
        Struck(victim, $"a bit flips in {name} at {FileDamage.FlipBit(disk, $"{victim.Options.EffectiveWalDirectory}/{name}", Random)}");
    }

    /// <summary>Only a start reads the log, so one follows soon.</summary>
    private void MayForget(SimMember victim)
    {
        victim.Injury.ToLog = true;
        victim.Injury.FirstLifeAfter = victim.Lives;
        SimProcess? process = victim.Process;
        World.After(Random.Chance(0.5) ? TimeSpan.Zero : BetweenSeconds(0, 3), () =>
        {
            if (process is not null && victim.Process == process)
                Restart(victim);
        });
    }

    /// <summary>The wrong value is one that no client reads. Only independent copies can outvote it, and an archive would keep it.</summary>
    private bool MayMiswrite() => !ChangesMembers && World.Archive is null
        && Machines.All(static machine => machine is { IsServing: true, Injury.IsOpen: false } && machine.Member!.Engine.Healing.Lineage.IsIndependent);

    private void Miswrite(SimMember victim)
    {
        victim.Injury.IsMiswritten = World.Healings.HasMiswritten = true;
        FileDamage.Miswrite(victim.Disk, victim.Options.BackendPath, Canary.Right, Canary.Wrong);
        FileDamage.Conceal(victim.Member!.Engine.Data.Backend);
        Struck(victim, "a value changes, and its checksums with it");

        // A follower that comes back after a while may get a copy of the wrong database.
        if (victim == Leader() && Pick(machine => machine != victim && machine.IsRunning) is { } follower)
            KeepDown(follower, BetweenSeconds(2, 8));
    }

    private void Empty(SimMember victim, bool isMountedLate)
    {
        Struck(victim, isMountedLate ? "its disk is not mounted" : "loses its disk");

        // The state "new" with another list than the founders' asks for another cluster, in etcd too.
        IEnumerable<string> founders = Enumerable.Range(0, World.Plan.Members).Select(SimMember.UrlOf);
        bool listsFounders = victim.Options.InitialCluster.SelectMany(static member => member.PeerUrls).ToHashSet().SetEquals(founders);
        bool isNew = !victim.HasJoined && Random.Chance(0.6) && listsFounders;
        victim.Options = victim.Options with { InitialClusterState = isNew ? InitialClusterState.New : InitialClusterState.Existing };
        victim.CutPower();
        if (isMountedLate)
        {
            victim.Injury.Unmounted = victim.Disks;
            Later(TimeSpan.Zero, 3 * World.Plan.MountTimeout + TimeSpan.FromSeconds(5), () => Mount(victim));
        }

        Exchange(victim, isMountedLate ? SimDisks.Empty(victim.Disks.Log is not null) : AfterLoss(victim));

        // After an outage of all, the empty member may be the first to start, and get no answer.
        if (!Random.Chance(0.3))
            return;
        foreach (SimMember other in Machines.Where(machine => machine != victim && machine.IsRunning).ToArray())
            KeepDown(other, BetweenSeconds(2, 6));
    }

    /// <summary>A machine with two disks may lose either, or both.</summary>
    private SimDisks AfterLoss(SimMember victim)
    {
        SimDisks empty = SimDisks.Empty(victim.Disks.Log is not null);
        if (empty.Log is null || Random.Chance(0.4))
            return empty;
        bool keepsLog = Random.Chance(0.5);
        Tell(victim, $"keeps the disk of its {(keepsLog ? "log" : "database")}");
        return keepsLog ? empty with { Log = victim.Disks.Log } : empty with { Data = victim.Disk };
    }

    private void Mount(SimMember machine)
    {
        if (machine.Injury.Unmounted is not { } disk)
            return;
        Tell(machine, "its disk is mounted");
        machine.Injury.Unmounted = null;
        Exchange(machine, disk);
    }

    /// <summary>Entries that are not committed may be replaced later, and no heartbeat would show that a disk has brought the old ones back.</summary>
    private static void TakeImage(SimMember machine)
    {
        RaftNode node = machine.Member!.Engine.Node;
        if (node.Commit == node.LastIndex && machine.Member.Status.AppliedIndex == node.Commit)
            machine.Injury.Image = (machine.Disks.Copy(), machine.MemberId);
    }

    /// <summary>A disk that is put back shows only to the leader that it has confirmed entries to. If that one goes, the others must have them all.</summary>
    private bool AllHaveWhatItHas(SimMember victim) =>
        victim.IsRunning && Leader()?.Member!.Engine.Node is { } leader && victim.Member!.Engine.Node is var own && own.Term == leader.Term
        && leader.Status.Progress.All(peer => peer.Match >= own.LastIndex);

    private void PutBack(SimMember victim, SimDisks image, ulong id)
    {
        Struck(victim, "its disk is put back to an earlier state");
        World.Checker?.Forget(id);
        victim.Injury.Image = null;
        Exchange(victim, image);
    }

    private void Exchange(SimMember machine, SimDisks disks)
    {
        machine.Injury.ToLog = true;
        machine.Injury.FirstLifeAfter = machine.Lives;
        machine.UseDisks(disks);
        machine.FreeDisks();
        World.FaultMix.StartLater(machine);
    }

    /// <summary>An operator gives the member up, while its supervisor goes on starting it.</summary>
    private void Remove(SimMember victim)
    {
        if (Pick(machine => machine != victim && machine.IsServing) is not { } asked)
            return;
        Tell(victim, "is removed for its damage");
        MemberRemoveRequest request = new() { ID = victim.MemberId };
        World.Operator.Do<MemberRemoveResponse>(asked, request);
        for (int start = 1; start <= 3; start++)
            Later(TimeSpan.FromSeconds(start), TimeSpan.FromSeconds(start + 1), victim.Start);
    }

    private void KeepDown(SimMember machine, TimeSpan time)
    {
        machine.Kill();
        World.After(time, () => World.FaultMix.StartLater(machine));
    }

    private void Restart(SimMember machine)
    {
        machine.Kill();
        World.FaultMix.StartLater(machine);
    }

    private void Struck(SimMember victim, string what)
    {
        victim.Injury.WasEverStruck = true;
        World.Healings.Strikes++;
        Tell(victim, what);
    }
}
