using Tenet.Simulation.Checking;
using Tenet.Simulation.Planted;

namespace Tenet.Simulation.Tests.Planted;

/// <summary>The checkers bite: each bug that is put in on purpose is found, by the checker whose business it is.</summary>
public sealed class PlantedBugTests
{
    // The same seed is another world whenever anything in it draws one number more: no seed finds a bug for ever.
    private const ulong SeedsMax = 40;

    /// <param name="name">The bug.</param>
    /// <param name="first">A seed that was seen to find it within a second; the following ones are tried too.</param>
    [Theory]
    [InlineData(nameof(AcknowledgedBeforeSync), 16UL)]
    [InlineData(nameof(UnsyncedVote), 68UL)]
    [InlineData(nameof(AppliedOutOfOrder), 12UL)]
    [InlineData(nameof(LostTombstone), 4UL)]
    [InlineData(nameof(IndexApartFromData), 13UL)]
    [InlineData(nameof(WatchGapAfterCatchUp), 6UL)]
    [InlineData(nameof(LeaseRevokedByDeposedLeader), 13UL)]
    [InlineData(nameof(LeasesThatNeverEnd), 9UL)]
    [InlineData(nameof(ReadWithoutRound), 16UL)]
    [InlineData(nameof(CutBeforeRaftKnows), 30UL)]
    [InlineData(nameof(RemovedLeaderAnswersAlone), 14UL)]
    [InlineData(nameof(ReadBeforeApplied), 121UL)]
    [InlineData(nameof(DoubledProposal), 2UL)]
    [InlineData(nameof(ArchivedBeforeDurable), 5UL)]
    [InlineData(nameof(GapAtNewWriter), 5UL)]
    [InlineData(nameof(LeaseMissingFromBase), 5UL)]
    public void A_planted_bug_is_found_by_the_checker_whose_business_it_is(string name, ulong first)
    {
        (Func<PlantedBug> plant, string checker) = PlantedBugs.All[name];
        List<string> others = new();
        for (ulong seed = first; seed < first + SeedsMax; seed++)
        {
            Exception? failure = Runner.Run(seed, planted: plant).Failure;
            if (failure is CheckFailedException { Violation: { } violation } && violation.Checker == checker)
                return;
            if (failure is not null)
                others.Add($"seed {seed}: {failure.Message}");
        }

        Assert.Fail($"none of {SeedsMax} seeds lets {checker} find it; found otherwise: {string.Join('\n', others)}");
    }
}
