using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Apply;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Members;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Gets a new database for a member whose log is intact (docs/adr/0014). The member keeps its ID and its vote. It fetches a peer's database, has it
/// confirmed, asks for leave, and restarts. The start puts the file in place, so a crash at any step loses nothing.
/// </summary>
internal sealed class DatabaseRepair(
    LocalMember member,
    IEngineView state,
    HealingStatus healing,
    IFileSystem files,
    IPeerTransport peers,
    string restoreAdvice,
    string salvageAdvice,
    DamagedCopies copies,
    MemberData data,
    MemberRequests requests,
    DatabaseFetch fetch,
    HealingProgress progress) : IHealingTask
{
    /// <summary>So soon after this member's start, a peer that does not answer may only not be connected yet.</summary>
    private static readonly TimeSpan ConnectingTime = TimeSpan.FromSeconds(10);

    private readonly long _startedAt = member.Clock.GetTimestamp();
    private readonly Witnesses _witnesses = fetch.Witnesses;
    private readonly ReconfigurationChecks _checks = new(member, peers, data.Members);
    private readonly DonorLag _lag = new(member, healing, restoreAdvice, fetch.Witnesses);
    private readonly Backoff _transfers = new(member.Clock, member.Options.ElectionTimeout, TimeSpan.FromMinutes(5));

    /// <summary>The index of the confirmed database on disk; null if there is none.</summary>
    private ulong? _confirmed;

    public bool IsNeeded => healing.Database.Damage is not null;

    public HealingState? FirstState => HealingState.FetchingDatabase;

    public Backoff Pace { get; } = new(member.Clock, member.Options.HeartbeatInterval, 2 * member.Options.ElectionTimeout);

    /// <summary>A member that serves restarts only if the others go on without it. One that does not serve has nothing to wait for.</summary>
    private bool CanRestart => !healing.Serves || _checks.HasMajorityWithout(member.MemberId);

    /// <summary>A database from before the last Raft snapshot is of no use, because the log does not continue it.</summary>
    private bool HasUsableDatabase => _confirmed >= healing.Database.SnapshotIndex;

    public async Task RunAsync()
    {
        if (!_witnesses.HasOthers)
        {
            SayAlone();
            return;
        }

        PeerSurvey survey = await _witnesses.SurveyAsync();
        try
        {
            if (_confirmed is null || (!HasUsableDatabase && CanRestart))
                await GetDatabaseAsync(survey);
            if (_confirmed is not null)
                await RestartAsync();
        }
        finally
        {
            healing.Database.IsAwaited = false;
        }
    }

    private void SayAlone()
    {
        string advice = $"no other member has a copy; {restoreAdvice}. {salvageAdvice}";
        if (healing.Database.IsOpen)
            progress.Enter(HealingState.NeedsOperator, $"reads of the damaged part fail, and {advice}");
        else if (state.LeadsAlone)
            throw new MemberStartException($"{healing.Database.Damage}; {advice}");
    }

    private async Task GetDatabaseAsync(PeerSurvey survey)
    {
        OfferedDatabase? offer = fetch.TakeOffer();
        if (copies.LimitAdvice() is { } limit)
        {
            progress.Enter(HealingState.NeedsOperator, limit);
            if (offer is not null)
                fetch.Discard(offer);
            return;
        }

        offer ??= await FetchAsync(survey);
        if (offer is null)
            return;
        healing.Database.IsAwaited = true;
        try
        {
            await ConfirmAsync(offer);
        }
        catch (IOException failure)
        {
            progress.Enter(HealingState.FetchingDatabase, $"the received database cannot be used: {failure.Message}");
        }
        finally
        {
            fetch.Discard(offer);
            _transfers.Wait();
        }
    }

    private async Task<OfferedDatabase?> FetchAsync(PeerSurvey survey)
    {
        if (fetch.NextDonor(survey) is not { } donor)
        {
            await GoOnWithoutDonorAsync(survey);
            return null;
        }

        if (Obstacle(donor, survey) is { } obstacle)
        {
            progress.Enter(obstacle.State, obstacle.Next);
            return null;
        }

        if (!_transfers.IsDue)
            return null;
        healing.Database.IsAwaited = true;
        if (!await LogReachesAsync(survey.Of(donor)!.AppliedIndex ?? 0))
        {
            fetch.PassOver();
            progress.Enter(HealingState.FetchingDatabase, $"waiting for entries from a leader: the database of {donor.Name} is ahead of this member's log");
            return null;
        }

        progress.Enter(HealingState.FetchingDatabase, $"receiving the database of {donor.Name}");
        OfferedDatabase? offer = await fetch.FetchAsync(donor);
        if (offer is null)
            _transfers.Wait();
        return offer;
    }

    /// <summary>What would make a transfer useless; null if nothing does.</summary>
    private HealingStep? Obstacle(ClusterMember donor, PeerSurvey survey)
    {
        if (copies.SpaceAdvice(survey.Of(donor)!.DatabaseBytes, logSegments: 1) is { } space)
            return new HealingStep(HealingState.NeedsOperator, space);
        ClusterMember[] thirds = [.. _witnesses.Others.Where(other => other.Id != donor.Id && !_witnesses.LacksDatabase(other, survey))];
        ClusterMember[] answering = [.. thirds.Where(third => survey.Of(third) is not null)];
        if (donor.IsLearner && answering.Length > 0 && !answering.Except(fetch.Lagging(survey)).Any())
            return _lag.StepFor(answering, survey, donor);
        if (thirds.Length == 0 || answering.Length > 0)
            return null;
        string names = string.Join(" or ", thirds.Select(static third => third.Name));
        string advice = member.Clock.GetElapsedTime(_startedAt) < ConnectingTime ? "" : $". If that member is gone for good, run 'tenetctl member remove {thirds[0].HexId}'";
        return new HealingStep(HealingState.FetchingDatabase, $"waiting for {names}, to confirm the database of {donor.Name}{advice}");
    }

    private async Task GoOnWithoutDonorAsync(PeerSurvey survey)
    {
        if (_lag.StepFor([.. fetch.Lagging(survey)], survey) is { } step)
        {
            progress.Enter(step.State, step.Next);
            return;
        }

        if (!_witnesses.Others.All(other => survey.Of(other) is not null))
        {
            progress.Enter(HealingState.FetchingDatabase, "waiting for a member that can send its database");
            return;
        }

        // An older version cannot send its database on request, but it can replace this member. The next start asks it to.
        if (ReplacementRequest.IsTheOnlyWay(survey) && _checks.HasMajorityWithout(member.MemberId))
        {
            if (await TakeLeaveAsync())
                throw new HealingRestartException("only a replacement can heal this member beside older versions");
            return;
        }

        progress.Enter(HealingState.NeedsOperator, survey.Standings.All(static peer => peer.IsDamaged)
            ? $"no member has a sound database; stop the cluster and {restoreAdvice}"
            : $"no member that has a sound database can send it on request. {ReplacementRequest.ByHand(member.Options, member.MemberId)}");
    }

    private async Task ConfirmAsync(OfferedDatabase offer)
    {
        ReceivedFacts facts = await _witnesses.RunLongAsync(() => ReceivedFacts.Read(member, files, healing.Database.IsOpen, data, offer.Path));
        Testimony testimony = await fetch.HearAsync(facts.Hash, offer.From);
        if (Objection(facts, testimony, offer.From) is { } objection)
        {
            progress.Enter(objection.State, objection.Next);
            return;
        }

        if (!await LogReachesAsync(facts.Index))
            return;
        healing.MarkCopied(facts.Index);
        healing.ChangeFiles(() => copies.KeepConfirmedDatabase(offer.Path));
        _confirmed = facts.Index;
        member.Log.Info("the received database is confirmed", member.IdField, new LogField("index", facts.Index), new LogField("revision", facts.Hash.Revision));
    }

    private static HealingStep? Objection(ReceivedFacts facts, Testimony testimony, ulong source)
    {
        Confirmation confirmation = testimony.Confirms(source);
        if (confirmation == Confirmation.Unknown)
            return new HealingStep(HealingState.FetchingDatabase, "no third member could compare the received database; trying again. If this repeats while all members are up, pause compaction");

        // A record that this member can still read may be the last right copy.
        bool isOverruled = !facts.Contradicts || testimony.HasIndependentMajority(facts.Hash.Hash);
        return confirmation == Confirmation.Confirmed && isOverruled ? null : new HealingStep(HealingState.NeedsOperator, HashVerdict.NoMajorityAdvice);
    }

    /// <summary>A database that is ahead of the log would look like a log that has lost its end.</summary>
    private async Task<bool> LogReachesAsync(ulong index)
    {
        long startedAt = member.Clock.GetTimestamp();
        while (state.AppliedIndex < index && member.Clock.GetElapsedTime(startedAt) < member.Options.RequestTimeout)
            await Task.Delay(member.Options.HeartbeatInterval, member.Clock, member.StoppingToken);
        return state.AppliedIndex >= index;
    }

    private async Task RestartAsync()
    {
        if (!CanRestart || !HasUsableDatabase)
        {
            progress.Enter(HealingState.WaitingForLeave, "the others have no majority without this member. It restarts when they have one, or when you restart it");
            return;
        }

        // A member that takes no more entries commits nothing, so its restart costs no write. The member that has leave may be waiting for it.
        bool needsLeave = healing.Database.IsOpen || !healing.Database.IsLogFull;
        healing.Database.IsAwaited = true;
        progress.Enter(HealingState.WaitingForLeave, "one member heals at a time");
        if (!needsLeave || await TakeLeaveAsync())
            throw new HealingRestartException("it has a new database");
    }

    private async Task<bool> TakeLeaveAsync()
    {
        if (data.Members.Current.Find(member.MemberId) is not { } self || !await LeaveRequest.TakeAsync(healing.Leaves, requests.Proposals, self))
            return false;
        if (state.IsLeader)
            await requests.Leadership.LeaveAsync();
        return LeaveRequest.IsHeld(healing.Leaves, self) && CanRestart;
    }
}
