using Tenet.Foundation.Files;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Plans;
using Tenet.Server.Plans;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Installations;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Tests;

/// <summary>Members that follow a plan make one cluster, keep its writes, and reach the plan (docs/spec/founding.md).</summary>
public sealed class InstallationTests
{
    /// <summary>The usual steps with users, and a story with faults and a restore.</summary>
    [Theory]
    [InlineData(40UL)]
    [InlineData(5UL)]
    [Trait("Run", "Long")]
    public void An_installation_reaches_each_plan(ulong seed) => RequireToPass(seed);

    [Fact]
    [Trait("Run", "Long")]
    public void More_installations_do()
    {
        for (ulong seed = 1; seed <= 200; seed++)
            RequireToPass(seed);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void The_same_seed_gives_the_same_installation_twice() =>
        Assert.All([5UL, 12UL, 40UL], static seed => Assert.Equal(Runner.RunInstallation(seed).Hash, Runner.RunInstallation(seed).Hash));

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(typeof(MarkOverlooked), CheckerNames.OneCluster)]
    [InlineData(typeof(StaleRequestActs), CheckerNames.OneCluster)]
    [InlineData(typeof(ServedBeforeUsers), CheckerNames.Permissions)]
    public void A_planted_bug_is_found(Type bug, string checker)
    {
        RunResult result = Runner.RunInstallation(40, planted: () => (PlantedBug)Activator.CreateInstance(bug)!);
        Assert.Equal(checker, Assert.IsType<CheckFailedException>(result.Failure).Violation.Checker);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("-restore", false)]
    public void A_stored_token_lets_a_founding_go_on_and_keeps_a_withdrawn_restore_from_founding(string suffix, bool founds)
    {
        const string Token = "000102030405060708090a0b0c0d0e0f";
        (Installation site, _) = InstallOne();
        SimMember first = site.World.Members[0];
        first.Disk.CreateDirectory("/data");
        WholeFile.Write(first.Disk, "/data/member.founding", System.Text.Encoding.ASCII.GetBytes(Token));
        site.Plane.Mark = new FoundingMark(1, Token + suffix);
        Assert.Equal(founds, site.Within(10, site.IsAsPlanned));
        Assert.Equal(founds, !first.Disk.FileExists("/data/member.founding"));
    }

    [Fact]
    public void An_archive_is_restored_although_a_member_was_first_refused_as_one_learner_too_many()
    {
        (Installation site, Owner owner) = InstallOne();
        site.Plane.UseEmptyArchive();
        owner.Settle();
        owner.AddByHand(site.World.Members[2], isLearner: true);
        owner.AddByHand(site.World.Members[1], isLearner: true);
        site.Pass(2);
        owner.Resize(2);
        owner.Settle();

        site.Planned.ToList().ForEach(Installation.Wipe);
        site.Plane.Restore = new ArchiveRequest("", site.Plane.Mark!.ClusterId);
        site.Ledger.PermitCluster(site.Ledger.Promised);
        owner.Settle();
        Assert.Equal(2, site.Ledger.Clusters.Count);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void The_power_may_fail_at_each_step_of_a_founding() => CutEverywhere(["member"], static (site, _) => site.World.Members[0]);

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(true)]
    [InlineData(false)]
    public void The_power_may_fail_at_each_step_of_a_restore(bool isFromArchive) => CutEverywhere(["member"], (site, owner) =>
    {
        site.Plane.UseEmptyArchive();
        owner.Settle();
        ulong lost = site.Plane.Mark!.ClusterId;
        Installation.Wipe(site.World.Members[0]);
        site.Plane.Restore = isFromArchive ? new ArchiveRequest("", lost) : new SnapshotRequest(ControlPlane.SnapshotPath, 0, lost);
        site.Ledger.PermitCluster(site.Ledger.Promised);
        return site.World.Members[0];
    });

    [Fact]
    [Trait("Run", "Long")]
    public void The_power_may_fail_at_each_step_of_joining_with_an_old_volume() => CutEverywhere(["member", "member.removed"], static (site, owner) =>
    {
        owner.Resize(2);
        owner.Settle();
        owner.Resize(1);
        owner.Settle();
        owner.Resize(2);
        return site.World.Members[1];
    });

    /// <summary>Cuts the power at the first disk operation of a start, then at the second, and so on until the member is ready before the cut.</summary>
    private static void CutEverywhere(string[] namesAfterwards, Func<Installation, Owner, SimMember> prepare)
    {
        for (int operation = 1; ; operation++)
        {
            (Installation site, Owner owner) = InstallOne();
            SimMember machine = prepare(site, owner);
            int left = operation;
            while (left > 0 && !machine.IsServing)
                left = RunOnce(site.World, machine, left);
            owner.Settle();
            Assert.Equal(namesAfterwards, machine.Disk.List(machine.Options.DataDirectory));
            if (left > 0)
                return;
        }
    }

    /// <returns>The operations that were left until the power cut when the process ended or served.</returns>
    private static int RunOnce(World world, SimMember machine, int powerCutIn)
    {
        machine.Start();
        SimProcess process = machine.Process!;
        process.Disk.PowerCutIn = powerCutIn;
        Assert.True(world.RunUntil(world.Now + TimeSpan.TicksPerMinute, () => process.IsOver || machine.IsServing), "the start hangs");
        return process.Disk.PowerCutIn;
    }

    private static (Installation Site, Owner Owner) InstallOne()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        Installation site = new(40, null, null);
        Owner owner = new(site, new SeededRandom(1));
        site.Plane.Users = [];
        owner.Resize(1);
        return (site, owner);
    }

    private static void RequireToPass(ulong seed)
    {
        RunResult result = Runner.RunInstallation(seed);
        Assert.True(result.Failure is null, result.Report);
    }
}
