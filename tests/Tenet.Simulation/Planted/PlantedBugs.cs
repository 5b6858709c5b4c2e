using Tenet.Simulation.Checking;

namespace Tenet.Simulation.Planted;

/// <summary>All planted bugs by name, each with the checker that must find it.</summary>
internal static class PlantedBugs
{
    public static IReadOnlyDictionary<string, (Func<PlantedBug> Plant, string Checker)> All { get; } =
        new SortedDictionary<string, (Func<PlantedBug> Plant, string Checker)>(StringComparer.Ordinal)
        {
            [nameof(AcknowledgedBeforeSync)] = (static () => new AcknowledgedBeforeSync(), CheckerNames.KeptPromises),
            [nameof(UnsyncedVote)] = (static () => new UnsyncedVote(), CheckerNames.KeptPromises),
            [nameof(AppliedOutOfOrder)] = (static () => new AppliedOutOfOrder(), CheckerNames.StateMachineSafety),
            [nameof(CutBeforeRaftKnows)] = (static () => new CutBeforeRaftKnows(), CheckerNames.Running),
            [nameof(LostTombstone)] = (static () => new LostTombstone(), CheckerNames.EqualState),
            [nameof(IndexApartFromData)] = (static () => new IndexApartFromData(), CheckerNames.Disk),
            [nameof(WatchGapAfterCatchUp)] = (static () => new WatchGapAfterCatchUp(), CheckerNames.Watch),
            [nameof(LeaseRevokedByDeposedLeader)] = (static () => new LeaseRevokedByDeposedLeader(), CheckerNames.Leases),
            [nameof(LeasesThatNeverEnd)] = (static () => new LeasesThatNeverEnd(), CheckerNames.Leases),
            [nameof(ReadWithoutRound)] = (static () => new ReadWithoutRound(), CheckerNames.Linearizability),
            [nameof(RemovedLeaderAnswersAlone)] = (static () => new RemovedLeaderAnswersAlone(), CheckerNames.Linearizability),
            [nameof(ReadBeforeApplied)] = (static () => new ReadBeforeApplied(), CheckerNames.Linearizability),
            [nameof(ArchivedBeforeDurable)] = (static () => new ArchivedBeforeDurable(), CheckerNames.Archive),
            [nameof(GapAtNewWriter)] = (static () => new GapAtNewWriter(), CheckerNames.Archive),
            [nameof(LeaseMissingFromBase)] = (static () => new LeaseMissingFromBase(), CheckerNames.Archive),
            [nameof(HistoriesJoinedByIndex)] = (static () => new HistoriesJoinedByIndex(), CheckerNames.Archive),
            [nameof(TimeTrustedAsOrder)] = (static () => new TimeTrustedAsOrder(), CheckerNames.Archive),
            [nameof(RepairLosesMarks)] = (static () => new RepairLosesMarks(), CheckerNames.Archive),
            [nameof(NoWriteAtStop)] = (static () => new NoWriteAtStop(), CheckerNames.Archive),
            [nameof(NoWriteAfterLead)] = (static () => new NoWriteAfterLead(), CheckerNames.Archive),
            [nameof(EmptyMemberVotes)] = (static () => new EmptyMemberVotes(), CheckerNames.KeptPromises),
            [nameof(PagesTrustedAfterFirstRead)] = (static () => new PagesTrustedAfterFirstRead(), CheckerNames.EqualState),
            [nameof(CopyIsAWitness)] = (static () => new CopyIsAWitness(), CheckerNames.Healing),
            [nameof(DamagedMemberStops)] = (static () => new DamagedMemberStops(), CheckerNames.Running),
            [nameof(RemovedMemberReturns)] = (static () => new RemovedMemberReturns(), CheckerNames.Healing),
            [nameof(AccusedCannotCompare)] = (static () => new AccusedCannotCompare(), CheckerNames.Healing),
            [nameof(DoubledProposal)] = (static () => new DoubledProposal(), CheckerNames.AppliedOnce),
            [nameof(ProposedAgainTooEarly)] = (static () => new ProposedAgainTooEarly(), CheckerNames.AppliedOnce),
            [nameof(ProposedAgainAtNewTerm)] = (static () => new ProposedAgainAtNewTerm(), CheckerNames.AppliedOnce),
            [nameof(NeverProposedAgain)] = (static () => new NeverProposedAgain(), CheckerNames.KnownOutcomes),
            [nameof(BoundProposalPassedOn)] = (static () => new BoundProposalPassedOn(), CheckerNames.AppliedOnce),
            [nameof(BoundProposalTakenTwice)] = (static () => new BoundProposalTakenTwice(), CheckerNames.AppliedOnce),
            [nameof(ReceiptsIgnored)] = (static () => new ReceiptsIgnored(), CheckerNames.KnownOutcomes),
            [nameof(ShortReadWithoutMajority)] = (static () => new ShortReadWithoutMajority(), CheckerNames.Linearizability),
            [nameof(ShortReadInStaleTerm)] = (static () => new ShortReadInStaleTerm(), CheckerNames.Linearizability),
            [nameof(HorizonNotRaised)] = (static () => new HorizonNotRaised(), CheckerNames.AppliedOnce),
            [nameof(HorizonRaisedEarly)] = (static () => new HorizonRaisedEarly(), CheckerNames.KnownOutcomes),
            [nameof(LayoutSwapsRanges)] = (static () => new LayoutSwapsRanges(), CheckerNames.Linearizability),
            [nameof(ReadSurvivesRevocation)] = (static () => new ReadSurvivesRevocation(), CheckerNames.Permissions),
            [nameof(ChargeNotReleased)] = (static () => new ChargeNotReleased(), CheckerNames.Accounts),
            [nameof(ReadyByHeartbeats)] = (static () => new ReadyByHeartbeats(), CheckerNames.Probes),
            [nameof(ConnectionsAssumed)] = (static () => new ConnectionsAssumed(), CheckerNames.OptionalActions),
            [nameof(OwnDiskDecides)] = (static () => new OwnDiskDecides(), CheckerNames.SoundMajority),
            [nameof(MemoryNotLimited)] = (static () => new MemoryNotLimited(), CheckerNames.Limits),
            [nameof(LogNotPurged)] = (static () => new LogNotPurged(), CheckerNames.Limits),
        };
}
