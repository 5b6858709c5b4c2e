using Tenet.Foundation.Files.Simulation;
using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.Simulation.BadDays;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Planted;
using Xunit.Abstractions;

namespace Tenet.Simulation.Tests;

/// <summary>Healing and fast failover do no harm during a runbook, or when several members are in trouble. The comparison would notice if they did.</summary>
public sealed class BadDayTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(81UL, nameof(Incident.RestoreOneByOne))]
    [InlineData(25UL, nameof(Incident.ForceCluster))]
    [InlineData(13UL, nameof(Incident.LeaderCutOff))]
    [InlineData(34UL, nameof(Incident.FollowersRolledBack))]
    [InlineData(63UL, nameof(Incident.RestoreWithOlderFile))]
    [InlineData(238UL, nameof(Incident.RolledBackAcrossChange))]
    [InlineData(79UL, nameof(Incident.StruckWhileGrowing))]
    public void The_cluster_recovers_with_all_writes_and_leases(ulong seed, string incident) =>
        Assert.Contains(new Ending(Enum.Parse<Incident>(incident), Recovery.Recovered, null), RequireToPass(seed).Shipped);

    [Fact]
    [Trait("Run", "Long")]
    public void No_day_is_worse_than_without_healing()
    {
        Comparison[] days = [.. Enumerable.Sequence(1UL, 280UL, 1UL).Select(RequireToPass)];

        output.WriteLine(Comparison.Table(days));
        Assert.All(Enum.GetValues<Incident>(), incident => Assert.Contains(days, day => day.Shipped.Contains(new Ending(incident, Recovery.Recovered, null))));
    }

    [Fact]
    [Trait("Run", "Long")]
    public void The_same_seed_gives_the_same_day_twice() =>
        Assert.All(Enumerable.Sequence(1UL, 6UL, 1UL), static seed => Assert.Equal(Runner.Compare(seed).Hash, Runner.Compare(seed).Hash));

    [Fact]
    [Trait("Run", "Long")]
    public void Lost_writes_stale_reads_short_leases_and_outages_are_found()
    {
        RequireFound(Incident.PowerLossOfAll, static () => new RestartOnAnotherDisk(long.MaxValue), CheckerNames.Linearizability);
        RequireFound(Incident.LeaderCutOff, static () => new ReadWithoutRound(), CheckerNames.Linearizability);
        RequireFound(Incident.LeaderCutOff, static () => new HastySuccessor(), CheckerNames.Leases);
        RequireFound(Incident.PowerLossOfAll, static () => new RestartOnAnotherDisk(0), CheckerNames.Recovery);
    }

    [Theory]
    [InlineData(nameof(Recovery.Restarted), nameof(Recovery.Recovered), true)]
    [InlineData(nameof(Recovery.Forced), nameof(Recovery.Restarted), true)]
    [InlineData(nameof(Recovery.Forced), nameof(Recovery.Harmed), false)]
    [InlineData(nameof(Recovery.Forced), nameof(Recovery.Forced), false)]
    public void Needing_a_person_fails_only_if_the_plain_run_did_better(string shipped, string plain, bool fails)
    {
        static Ending[] RunOf(string recovery) => [new(Incident.VolumesWiped, Enum.Parse<Recovery>(recovery), new Violation(CheckerNames.Recovery, "no write"))];

        Assert.Equal(fails, new Comparison(RunOf(shipped), RunOf(plain)).Verdict() is not null);
    }

    private static Comparison RequireToPass(ulong seed)
    {
        RunResult result = Runner.Compare(seed);
        Assert.True(result.Failure is null, result.Report);
        return result.Comparison!;
    }

    private static void RequireFound(Incident incident, Func<PlantedBug> bug, string checker)
    {
        IEnumerable<ulong> seeds = Enumerable.Sequence(1UL, 500UL, 1UL).Where(seed => new DayPlan(seed).Incidents[0] == incident);
        Assert.Contains(seeds, seed => Runner.Compare(seed, planted: bug).Failure is CheckFailedException found && found.Violation.Checker == checker);
    }

    /// <summary>A member that has a log starts without it.</summary>
    private sealed class RestartOnAnotherDisk(long capacity) : PlantedBug
    {
        public override MemberEnvironment Decorate(MemberEnvironment environment) =>
            environment.Files.DirectoryExists("/data/member/wal") ? environment with { Files = new SimFileSystem { CapacityBytes = capacity } } : environment;
    }

    /// <summary>A new leader adds no time for the renewals that the old one may still grant.</summary>
    private sealed class HastySuccessor : PlantedBug
    {
        private ulong _term;

        public override void AfterTurn(Member member, ITurn turn)
        {
            MemberEngine engine = member.Engine;
            if (!engine.Data.Lessor.IsPrimary || engine.State.Term == _term)
                return;
            _term = engine.State.Term;
            engine.Data.Lessor.Demote();
            engine.Data.Lessor.Promote(engine.Local.Now, TimeSpan.Zero);
        }
    }
}
