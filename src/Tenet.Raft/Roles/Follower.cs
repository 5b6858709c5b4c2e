using Tenet.Foundation;

namespace Tenet.Raft.Roles;

/// <summary>Replicates the leader's log and forwards requests to the leader (docs/spec/consensus.md, 1.5.3).</summary>
internal sealed class Follower(RaftCore core) : Role(core)
{
    /// <inheritdoc/>
    public override RaftRole Kind => RaftRole.Follower;

    /// <inheritdoc/>
    public override StepResult Propose(ReadOnlySpan<Entry> entries, ulong from)
    {
        if (Core.Lead == 0)
        {
            Core.Info($"{Core.Id:x} no leader at term {Core.Term}; dropping proposal");
            return StepResult.Dropped;
        }

        if (Core.Options.DisableProposalForwarding)
        {
            Core.Info($"{Core.Id:x} not forwarding to leader {Core.Lead:x} at term {Core.Term}; dropping proposal");
            return StepResult.Dropped;
        }

        Core.Send(new Proposal(Core.Lead, from, entries.ToArray()));
        return StepResult.Accepted;
    }

    /// <inheritdoc/>
    public override void ForgetLeader()
    {
        if (Core.Options.ReadOnlyOption == ReadOnlyOption.LeaseBased)
        {
            Core.Error("ignoring MsgForgetLeader due to ReadOnlyLeaseBased");
            return;
        }

        if (Core.Lead == 0)
            return;
        Core.Info($"{Core.Id:x} forgetting leader {Core.Lead:x} at term {Core.Term}");
        Core.Lead = 0;
    }

    /// <inheritdoc/>
    public override void OnReadIndex(ReadIndexRequest request)
    {
        if (Core.Lead == 0)
        {
            Core.Info($"{Core.Id:x} no leader at term {Core.Term}; dropping index reading msg");
            return;
        }

        // A member with a floor may have forgotten a vote in a later term.
        bool vouches = Core.Options.ConfirmsByAsking && Core.Floor is null && Core.Config.Voters.Contains(Core.Id);
        if (request.From == 0)
            request = request with { From = Core.Id, AskedInTerm = vouches ? Core.Term : 0 };
        Core.Send(request with { To = Core.Lead });
    }

    /// <inheritdoc/>
    public override void OnTransferLeader(TransferLeader transfer)
    {
        if (Core.Lead == 0)
        {
            Core.Info($"{Core.Id:x} no leader at term {Core.Term}; dropping leader transfer msg");
            return;
        }

        Core.Send(transfer with { To = Core.Lead, Term = Core.Term });
    }

    /// <summary>Handles an append from the leader of this term.</summary>
    public void Handle(AppendEntries append)
    {
        // Up to the commit index the logs are equal, so the leader only needs that index.
        if (append.Index < Core.Log.Committed)
        {
            Answer(append.From, Core.Log.Committed);
            return;
        }

        if (Core.Log.MaybeAppend(append.Previous, append.Entries, append.Commit, out ulong lastNew))
        {
            Answer(append.From, lastNew);
            return;
        }

        Core.Debug(
            $"{Core.Id:x} [logterm: {Core.Log.TermOrZero(append.Index)}, index: {append.Index}] rejected MsgApp "
            + $"[logterm: {append.LogTerm}, index: {append.Index}] from {append.From:x}");
        // The leader's terms up to the offered index are at most the offered term, so the logs cannot match where this one has a higher term. Such a
        // range is skipped at once instead of entry by entry.
        EntryId hint = Core.Log.FindConflictByTerm(new EntryId(append.LogTerm, Math.Min(append.Index, Core.Log.LastIndex)));
        Core.SendAfterAppend(new AppendResponse(append.From, Core.Id, Core.Term, append.Index)
        {
            Reject = true,
            RejectHint = hint.Index,
            LogTerm = hint.Term,
        });
    }

    /// <summary>Adopts the heartbeat's commit index and responds.</summary>
    public void Handle(Heartbeat heartbeat)
    {
        // The heartbeat's commit index rests on what this member has confirmed, which it may have forgotten.
        if (Core.UnreachedFloor is not null)
            Retract(heartbeat.From);
        else
            Core.Log.CommitTo(heartbeat.Commit);
        Core.Send(new HeartbeatResponse(heartbeat.From, Core.Id, Core.Term, heartbeat.Context));
    }

    /// <summary>Restores a snapshot if it is ahead of this log.</summary>
    public void Handle(InstallSnapshot install)
    {
        Snapshot snapshot = install.Snapshot;
        bool restored = Restore(snapshot);
        Core.Info(
            $"{Core.Id:x} [commit: {Core.Log.Committed}] {(restored ? "restored" : "ignored")} snapshot "
            + $"[index: {snapshot.Index}, term: {snapshot.Term}]");
        Answer(install.From, restored ? Core.Log.LastIndex : Core.Log.Committed);
    }

    protected override void OnAppend(AppendEntries append)
    {
        Follow(append.From);
        Handle(append);
    }

    protected override void OnHeartbeat(Heartbeat heartbeat)
    {
        Follow(heartbeat.From);
        Handle(heartbeat);
    }

    protected override void OnSnapshot(InstallSnapshot install)
    {
        Follow(install.From);
        Handle(install);
    }

    protected override void OnReadIndexResponse(ReadIndexResponse response)
    {
        if (response.Entries.Count != 1)
        {
            Core.Error(
                $"{Core.Id:x} invalid format of MsgReadIndexResp from {response.From:x}, entries count: {response.Entries.Count}");
            return;
        }

        Core.Outbox.Add(new ReadState(response.Index, response.Entries[0].Data));
    }

    protected override void OnTimeoutNow(TimeoutNow timeout)
    {
        Core.Info(
            $"{Core.Id:x} [term {Core.Term}] received MsgTimeoutNow from {timeout.From:x} and starts an election to get leadership.");
        Core.Campaign(CampaignKind.Transfer);
    }

    private void Follow(ulong leader)
    {
        Core.ElectionElapsed = 0;
        Core.Lead = leader;
    }

    /// <summary>Tells the leader how far the logs are known to agree. No append is rejected at index 0, and leaders that do not know this ignore it.</summary>
    private void Retract(ulong leader)
    {
        ulong agreed = Core.Log.Last.Term == Core.Term ? Core.Log.LastIndex : Core.Log.Committed;
        Core.SendAfterAppend(new AppendResponse(leader, Core.Id, Core.Term, 0) { Reject = true, RejectHint = agreed });
    }

    private void Answer(ulong leader, ulong index) => Core.SendAfterAppend(new AppendResponse(leader, Core.Id, Core.Term, index));

    private bool Restore(Snapshot snapshot)
    {
        if (snapshot.Index <= Core.Log.Committed)
            return false;
        if (!Names(snapshot.ConfState, Core.Id))
        {
            Core.Warn(
                $"{Core.Id:x} attempted to restore snapshot but it is not in the ConfState {snapshot.ConfState}; should never happen");
            return false;
        }

        if (Core.Log.Contains(snapshot.Last))
        {
            Core.Info($"{LogEnd()} fast-forwarded commit to snapshot [index: {snapshot.Index}, term: {snapshot.Term}]");
            Core.Log.CommitTo(snapshot.Index);
            return false;
        }

        Core.Restore(snapshot);
        Core.Info($"{LogEnd()} restored snapshot [index: {snapshot.Index}, term: {snapshot.Term}]");
        return true;
    }

    private string LogEnd() =>
        $"{Core.Id:x} [commit: {Core.Log.Committed}, lastindex: {Core.Log.LastIndex}, lastterm: {Core.Log.Last.Term}]";

    private static bool Names(ConfState state, ulong id)
    {
        // LearnersNext need not be checked: its members are still outgoing voters.
        foreach (IReadOnlyList<ulong> ids in (ReadOnlySpan<IReadOnlyList<ulong>>)[state.Voters, state.Learners, state.VotersOutgoing])
        {
            foreach (ulong member in ids)
            {
                if (member == id)
                    return true;
            }
        }

        return false;
    }
}
