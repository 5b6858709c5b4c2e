using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Messages;

namespace Tenet.Server.Healing;

/// <summary>Runs from the moment when a member learns that its log lacks entries until it has them again. <see cref="StartDecision"/> says how.</summary>
internal sealed class LogRepair(LocalMember member, IEngineView state, HealingStatus healing, MemberData data, Witnesses witnesses, HealingProgress progress)
    : IHealingTask
{
    public bool IsNeeded => healing.Log.Loss is not null || (healing.Note is not null && (healing.Log.HasCaughtUp || healing.Database.Damage is null));

    public HealingState? FirstState => HealingState.CatchingUp;

    public Backoff Pace { get; } = new(member.Clock, member.Options.HeartbeatInterval, member.Options.ElectionTimeout);

    public async Task RunAsync()
    {
        if (healing.Log.Loss is { } loss)
            await TakeFloorAsync(loss);
        else if (healing.Log.HasCaughtUp)
            healing.Store(null);
        else if (state.Lead == 0)
            await RenewFloorAsync(healing.Note!);
        else
            progress.Enter(HealingState.CatchingUp);
    }

    private async Task TakeFloorAsync(LossEvidence loss)
    {
        // A store without writes is at revision 1.
        if (loss.IsFoundedAgain && data.Store.CurrentRevision > 1)
        {
            string advice = $"To go on with the other cluster, move {member.Options.MemberDirectory} elsewhere, and start this member with --initial-cluster-state existing "
                + "and all members in --initial-cluster. To go on with this member's data, stop the other members, and start it again";
            progress.Enter(HealingState.NeedsOperator, advice);
            throw new MemberStartException($"{loss.Text}, and this one may have writes that the others lack. {advice}");
        }

        LossNote note = witnesses.NewNote() with { Leader = loss.Leader.Id };
        if (healing.Note?.Leader != note.Leader)
            healing.Store(note);

        // Without a term, the log has nothing that was worth a vote. Its directory may lie under a mount point, or be freshly restored.
        if ((state.Term <= 1 && healing.Database.IsOpen) || loss.IsFoundedAgain)
            throw new HealingRestartException(loss.Text);
        switch (await DecideAsync(note))
        {
            case StartStep.CatchUp catchUp:
                Take(catchUp.Floor);
                Pace.Reset();
                break;
            case StartStep.Halt halt:
                progress.Enter(halt.State, halt.Next);
                break;
            default:
                throw new HealingRestartException(loss.Text);
        }
    }

    /// <summary>The floor may be an entry that a peer had not stored yet, and has lost in a crash. Or the members have changed.</summary>
    private async Task RenewFloorAsync(LossNote note)
    {
        StartStep step = await DecideAsync(note);
        if (step is StartStep.CatchUp { Floor: Floor floor } && healing.Log is { Loss: null, Floor: { } old } && IsOutdated(old, floor))
            Take(floor);
        progress.Enter(HealingState.CatchingUp, (step as StartStep.Halt)?.Next ?? "");
    }

    private static bool IsOutdated(Floor old, Floor fresh) => !old.IsReachedBy(fresh.Last) || !old.Members!.SequenceEqual(fresh.Members!);

    private void Take(Floor floor)
    {
        member.Log.Warn(
            "this member keeps its ID, and gets the entries that it has lost from the others",
            member.IdField,
            new LogField("term", floor.Term),
            new LogField("up-to-index", floor.Last.Index));
        healing.Log.TakeFloor(floor);
    }

    private async Task<StartStep> DecideAsync(LossNote note)
    {
        StartFacts facts = new(member.Options, LogState.Short, note)
        {
            History = state.History,
            IsAlone = data.Members.Current.Voters.Count == 1,
            LeaderTerm = healing.Log.Loss?.Leader.Term ?? 0,
        };
        return StartDecision.Of(await facts.WithPeersAsync(() => witnesses.SearchAsync(2 * member.Options.ElectionTimeout), witnesses.HasQuorumAsync));
    }
}
