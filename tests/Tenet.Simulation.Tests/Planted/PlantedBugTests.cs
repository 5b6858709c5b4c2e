using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Features;
using Tenet.Simulation.Planted;
using Xunit.Abstractions;

namespace Tenet.Simulation.Tests.Planted;

/// <summary>Each bug that is put in on purpose is found by the checker that is responsible for it.</summary>
public sealed class PlantedBugTests(ITestOutputHelper output)
{
    // A change of the code can give a seed another history. If a test gets slow, start it at the seed that its output names.
    private const ulong SeedsMax = 40;

    /// <summary>These bugs need no features, users, locks or large values. Without those, a change of that workload leaves their seeds alone.</summary>
    /// <param name="name">The bug.</param>
    /// <param name="first">A seed that was seen to find it; the following ones are tried too.</param>
    [Theory]
    [InlineData(nameof(AcknowledgedBeforeSync), 51UL)]
    [InlineData(nameof(AppliedOutOfOrder), 12UL)]
    [InlineData(nameof(LostTombstone), 4UL)]
    [InlineData(nameof(IndexApartFromData), 29UL)]
    [InlineData(nameof(WatchGapAfterCatchUp), 6UL)]
    [InlineData(nameof(LeaseRevokedByDeposedLeader), 27UL)]
    [InlineData(nameof(LeasesThatNeverEnd), 9UL)]
    [InlineData(nameof(ReadWithoutRound), 16UL)]
    [InlineData(nameof(CutBeforeRaftKnows), 30UL)]
    [InlineData(nameof(RemovedLeaderAnswersAlone), 57UL)]
    [InlineData(nameof(DoubledProposal), 2UL)]
    [Trait("Run", "Long")]
    public void A_planted_bug_is_found_by_the_checker_whose_business_it_is(string name, ulong first) =>
        RequireFound(name, first, static (seed, plant) => Runner.Run(seed, planted: plant, change: static plan => plan.Plain()));

    /// <summary>It shows only if the power fails between a vote and the next entry. So these worlds have many elections, and lose messages.</summary>
    [Fact]
    [Trait("Run", "Long")]
    public void A_vote_that_is_not_synced_is_found() => RequireFound(nameof(UnsyncedVote), 1, static (seed, plant) =>
        Runner.Run(seed, planted: plant, change: static plan => plan.Plain() with
        {
            Members = 5,
            Clients = 1,
            Faults = [FaultKind.PowerCut, FaultKind.PowerCutOfAll, FaultKind.IsolateLeader, FaultKind.LeaderTransfer, FaultKind.Drop, FaultKind.SlowNetwork],
            FaultPhase = TimeSpan.FromSeconds(120),
            Intensity = 2,
            Imports = [],
            Archive = null,
        }));

    /// <summary>It shows only in the moment when a cluster shrinks to one member. So these worlds skip the faults, and go straight to the resizing.</summary>
    [Fact]
    [Trait("Run", "Long")]
    public void A_read_before_the_last_shared_entries_are_applied_is_found() => RequireFound(nameof(ReadBeforeApplied), 1, static (seed, plant) =>
        Runner.Run(seed, planted: plant, change: static plan => plan with
        {
            Members = 2,
            Clients = 5,
            Keys = 2,
            Faults = [FaultKind.MembershipChange],
            FaultPhase = TimeSpan.FromSeconds(1),
            Imports = [],
            Calls = CallPlan.Plain,
            Features = null,
            Archive = null,
        }));

    /// <param name="name">The bug.</param>
    /// <param name="first">A seed that was seen to find it; the following ones are tried too.</param>
    /// <param name="symptom">A part of the violation, so that the bug is found by the harm that it does.</param>
    [Theory]
    [InlineData(nameof(HistoriesJoinedByIndex), 1UL, "in the other history")]
    [InlineData(nameof(TimeTrustedAsOrder), 18UL, "that came later")]
    [InlineData(nameof(RepairLosesMarks), 13UL, "that was outdated")]
    [InlineData(nameof(NoWriteAtStop), 3UL, "after a clean stop")]
    [InlineData(nameof(NoWriteAfterLead), 20UL, "lost its majority")]
    [InlineData(nameof(ArchivedBeforeDurable), 3UL, "it must have revision")]
    [InlineData(nameof(GapAtNewWriter), 7UL, "without a reason")]
    [InlineData(nameof(LeaseMissingFromBase), 7UL, "it has the leases")]
    [Trait("Run", "Long")]
    public void A_planted_bug_of_the_archive_is_found(string name, ulong first, string symptom) =>
        RequireFound(name, first, static (seed, plant) => Runner.RunStory(seed, planted: plant), symptom);

    /// <inheritdoc cref="A_planted_bug_of_the_archive_is_found"/>
    [Theory]
    [InlineData(nameof(LayoutSwapsRanges), 2UL, "it would be answered")]
    [InlineData(nameof(ReadSurvivesRevocation), 2UL, "answered without the permission")]
    [InlineData(nameof(ChargeNotReleased), 2UL, "bytes on its account")]
    [Trait("Run", "Long")]
    public void A_planted_bug_of_the_request_path_is_found(string name, ulong first, string symptom) =>
        RequireFound(name, first, static (seed, plant) => Runner.Run(seed, planted: plant, change: static plan => plan with { Features = null }), symptom);

    /// <param name="name">The bug.</param>
    /// <param name="first">A seed that was seen to find it; the following ones are tried too.</param>
    /// <param name="symptom">A part of the violation.</param>
    /// <param name="members">The size of the cluster.</param>
    /// <param name="fault">What the bug needs to do harm.</param>
    [Theory]
    [InlineData(nameof(ProposedAgainTooEarly), 1UL, "request", 3, nameof(FaultKind.SlowDisk))]
    [InlineData(nameof(ProposedAgainAtNewTerm), 3UL, "request", 3, nameof(FaultKind.Kill))]
    [InlineData(nameof(NeverProposedAgain), 3UL, "previous leader failure", 3, nameof(FaultKind.Kill))]
    [InlineData(nameof(BoundProposalPassedOn), 2UL, "request", 3, nameof(FaultKind.LeaderTransfer))]
    [InlineData(nameof(BoundProposalTakenTwice), 1UL, "request", 3, nameof(FaultKind.Duplicate))]
    [InlineData(nameof(ReceiptsIgnored), 1UL, "still waits", 3, nameof(FaultKind.Drop))]
    [InlineData(nameof(ShortReadWithoutMajority), 1UL, "does not see", 5, nameof(FaultKind.Partition))]
    [InlineData(nameof(HorizonNotRaised), 1UL, "write", 3, null)]
    [InlineData(nameof(HorizonRaisedEarly), 1UL, "cannot tell", 3, null)]
    [Trait("Run", "Long")]
    public void A_planted_bug_of_proposals_or_short_reads_is_found(string name, ulong first, string symptom, int members, string? fault) =>
        RequireFound(name, first, (seed, plant) => Runner.Run(seed, planted: plant, change: plan => plan.Plain() with
        {
            Members = members,
            Faults = fault is null ? [] : [Enum.Parse<FaultKind>(fault)],
            Imports = [],
            Archive = null,
            Calls = CallPlan.Plain with { Readers = 3, ShareWithIds = 0.5, OutcomesMax = 4 },
        }), symptom);

    [Fact]
    [Trait("Run", "Long")]
    public void A_member_that_is_ready_and_cannot_commit_is_found() =>
        RequireFound(nameof(ReadyByHeartbeats), 1, static (seed, plant) => RunOnly(seed, plant, Feature.LogDisk, FaultKind.FrozenDisk), "without committing");

    [Fact]
    [Trait("Run", "Long")]
    public void A_priority_that_costs_a_member_its_service_is_found() =>
        RequireFound(nameof(ConnectionsAssumed), 1, static (seed, plant) => RunOnly(seed, plant, Feature.Priorities), "stopped serving");

    [Fact]
    [Trait("Run", "Long")]
    public void A_disk_of_a_minority_that_stops_writes_is_found() =>
        RequireFound(nameof(OwnDiskDecides), 1, static (seed, plant) => RunOnly(seed, plant, Feature.Journal, FaultKind.OtherPrograms), "for its own disk");

    [Theory]
    [InlineData(nameof(MemoryNotLimited), "bytes of state")]
    [InlineData(nameof(LogNotPurged), "still has the segment")]
    [Trait("Run", "Long")]
    public void A_member_that_outgrows_a_bound_is_found(string name, string symptom) =>
        RequireFound(name, 1, static (seed, plant) => RunOnly(seed, plant, Feature.TightMemory), symptom);

    /// <summary>Three members with one feature and no clients but the checkers' own, so that a seed takes little time.</summary>
    private static RunResult RunOnly(ulong seed, Func<PlantedBug> plant, Feature feature, params FaultKind[] faults) => Runner.Run(seed, planted: plant, change: plan => plan.Plain() with
    {
        Members = 3,
        Clients = 0,
        Faults = [],
        Imports = [],
        Archive = null,
        Features = plan.Features! with { On = [feature], Faults = faults, HasDefect = true },
    });

    private void RequireFound(string name, ulong first, Func<ulong, Func<PlantedBug>, RunResult> run, string symptom = "")
    {
        (Func<PlantedBug> plant, string checker) = PlantedBugs.All[name];
        List<string> others = new();
        for (ulong seed = first; seed < first + SeedsMax; seed++)
        {
            Exception? failure = run(seed, plant).Failure;
            if (failure is CheckFailedException { Violation: { } violation } && violation.Checker == checker && failure.Message.Contains(symptom, StringComparison.Ordinal))
            {
                output.WriteLine($"seed {seed} finds {name}");
                return;
            }

            if (failure is not null)
                others.Add($"seed {seed}: {failure.Message}");
        }

        Assert.Fail($"none of {SeedsMax} seeds lets {checker} find it; found otherwise: {string.Join('\n', others)}");
    }
}
