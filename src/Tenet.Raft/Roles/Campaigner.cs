using Tenet.Raft.Quorum;
using Tenet.Raft.Tracking;

namespace Tenet.Raft.Roles;

/// <summary>Collects votes until it wins, loses, or hears from a leader (docs/spec/consensus.md, 1.5.2).</summary>
internal abstract class Campaigner(RaftCore core) : Role(core)
{
    private readonly BallotBox _ballots = new();

    /// <summary>True if this role counts pre-votes.</summary>
    protected abstract bool IsPreVote { get; }

    /// <inheritdoc/>
    public override StepResult Propose(ReadOnlySpan<Entry> entries, ulong from)
    {
        Core.Info($"{Core.Id:x} no leader at term {Core.Term}; dropping proposal");
        return StepResult.Dropped;
    }

    /// <summary>A quorum agrees.</summary>
    protected abstract void OnWon();

    protected override void OnAppend(AppendEntries append) => Core.BecomeFollower(append.Term, append.From).Handle(append);

    protected override void OnHeartbeat(Heartbeat heartbeat) => Core.BecomeFollower(heartbeat.Term, heartbeat.From).Handle(heartbeat);

    protected override void OnSnapshot(InstallSnapshot install) => Core.BecomeFollower(install.Term, install.From).Handle(install);

    protected override void OnVoteResponse(VoteResponse response)
    {
        // A candidate may still get answers to the pre-votes that it asked for before.
        if (response.PreVote != IsPreVote)
            return;
        Core.Info(
            $"{Core.Id:x} received {response.Type}{(response.Reject ? " rejection" : "")} from {response.From:x} at term {Core.Term}");
        _ballots.Record(response.From, !response.Reject);
        (int granted, int rejected) = Count();
        Core.Info($"{Core.Id:x} has received {granted} {response.Type} votes and {rejected} vote rejections");
        switch (Core.Config.Voters.Vote(_ballots))
        {
            // This member may have learned since its own vote that its log lacks something.
            case VoteResult.Won when Core.MayElect(Core.Log.Last):
                OnWon();
                break;
            case VoteResult.Won or VoteResult.Lost:
                Core.BecomeFollower(Core.Term, 0);
                break;
        }
    }

    protected override void OnTimeoutNow(TimeoutNow timeout) =>
        Core.Debug($"{Core.Id:x} [term {Core.Term} state State{Kind}] ignored MsgTimeoutNow from {timeout.From:x}");

    private (int Granted, int Rejected) Count()
    {
        int granted = 0;
        int rejected = 0;
        for (int i = 0; i < Core.Members.Count; i++)
        {
            (ulong id, Progress progress) = Core.Members.At(i);
            bool? ballot = progress.IsLearner ? null : _ballots.Of(id);
            granted += ballot is true ? 1 : 0;
            rejected += ballot is false ? 1 : 0;
        }

        return (granted, rejected);
    }
}

/// <summary>Asks for pre-votes, so that it raises the term only if it would win.</summary>
internal sealed class PreCandidate(RaftCore core) : Campaigner(core)
{
    /// <inheritdoc/>
    public override RaftRole Kind => RaftRole.PreCandidate;

    protected override bool IsPreVote => true;

    protected override void OnWon() => Core.StartCampaign(CampaignKind.Election);
}

/// <summary>Asks for votes in a new term.</summary>
internal sealed class Candidate(RaftCore core) : Campaigner(core)
{
    /// <inheritdoc/>
    public override RaftRole Kind => RaftRole.Candidate;

    protected override bool IsPreVote => false;

    protected override void OnWon() => Core.BecomeLeader();
}

/// <summary>Why a member campaigns.</summary>
internal enum CampaignKind
{
    /// <summary>To find out whether it would win; no term changes.</summary>
    PreElection,

    /// <summary>To lead.</summary>
    Election,

    /// <summary>To lead, because the leader asked for it: without a pre-vote, and leases do not count.</summary>
    Transfer,
}
