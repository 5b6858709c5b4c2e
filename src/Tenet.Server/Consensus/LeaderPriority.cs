using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Hands over to the follower with the highest <see cref="LeaderBid"/> above this member's priority, once that bid has lasted (docs/spec/sites.md).
/// Elections know nothing of priorities.
/// </summary>
/// <remarks>Belongs to the consensus loop. Every member counts the failures of the others, because one that crashes forgets its own.</remarks>
internal sealed class LeaderPriority(LocalMember member, EngineState state, RaftNode node)
{
    /// <summary>The election timeouts for which a bid must last. Each failure doubles them.</summary>
    private const int WaitTimeouts = 10;

    private const int FailuresMax = 6;

    /// <summary>A leadership that ends sooner is a failure. A leader that an operator has chosen stays for as long.</summary>
    private static readonly TimeSpan Tenure = TimeSpan.FromMinutes(10);

    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly LeaderHandOver _handOver = new(member, node, "a follower has a higher priority; handing over leadership", LogLevel.Info);
    private readonly Dictionary<ulong, Bid> _bids = [];
    private readonly Dictionary<ulong, int> _failures = [];
    private (ulong Id, long Since) _leader;
    private (ulong Commit, long At) _checked;
    private ulong _asked;
    private ulong _chosenTerm;

    /// <summary>False until this member has heard of a priority.</summary>
    public bool IsInUse { get; private set; } = member.Options.LeaderPriority > 0;

    public void OnHeartbeatResponse(HeartbeatResponse response, long now)
    {
        if (response.Priority == 0 || response.Term != node.Term || node.Role != RaftRole.Leader)
        {
            _bids.Remove(response.From);
            return;
        }

        IsInUse = true;
        _bids[response.From] = new Bid(response.Priority, _bids.TryGetValue(response.From, out Bid known) && IsFresh(known, now) ? known.Since : now, now);
    }

    public void OnTimeoutNow(TimeoutNow message) => _chosenTerm = message.IsChoice ? message.Term + 1 : _chosenTerm;

    /// <summary>Called when a leader is known.</summary>
    public void OnLeader(ulong id, IReadOnlyList<ulong> voters, long now)
    {
        _bids.Clear();
        state.PreferredFollower = default;
        if (id == _asked)
            _asked = 0;
        if (id == _leader.Id)
            return;
        if (member.Clock.GetElapsedTime(_leader.Since, now) < Tenure)
            CountFailure(_leader.Id);
        else
            _failures.Remove(_leader.Id);
        _leader = (id, now);
        foreach (ulong removed in _failures.Keys.Except(voters).ToArray())
            _failures.Remove(removed);
    }

    /// <summary>Once for each tick.</summary>
    public void OnTick(long now)
    {
        if (!IsInUse || now - _checked.At < _timeout / 2 || !_handOver.HasRested(now, timeouts: 2))
            return;
        EndAttempt();
        if (node.Role == RaftRole.Leader)
            Lead(node.Status, now);
        _checked = (node.Commit, now);
    }

    private void Lead(RaftStatus status, long now)
    {
        foreach (ulong lapsed in _bids.Keys.Except(status.Progress.Where(peer => KeepsUp(peer, now)).Select(static peer => peer.Id)).ToArray())
            _bids.Remove(lapsed);

        // A higher bid that is almost due saves a second change of the leader.
        ulong best = _bids.Keys.Where(id => DueAt(id) <= now + _timeout).OrderByDescending(id => _bids[id].Priority).ThenBy(DueAt).FirstOrDefault();
        state.PreferredFollower = new MemberId(best);
        if (best == 0 || _bids[best].Priority <= member.Options.LeaderPriority || now < DueAt(best))
            return;
        bool isChosen = node.Term == _chosenTerm && member.Clock.GetElapsedTime(state.LeaderSince, now) < Tenure;
        if (!isChosen && status.LeadTransferee == 0 && _handOver.TryNext(now, follower => follower.Id == best))
            _asked = best;
    }

    /// <summary>An attempt holds writes for an election timeout, so one that has failed is not repeated at once.</summary>
    private void EndAttempt()
    {
        _handOver.Reset();
        if (_asked == 0)
            return;
        CountFailure(_asked);
        _bids.Remove(_asked);
        _asked = 0;
    }

    private void CountFailure(ulong id) => _failures[id] = Math.Min(_failures.GetValueOrDefault(id) + 1, FailuresMax);

    private bool KeepsUp(PeerStatus peer, long now) => !peer.IsLearner && peer.Match >= _checked.Commit && _bids.TryGetValue(peer.Id, out Bid bid) && IsFresh(bid, now);

    private bool IsFresh(Bid bid, long now) => now - bid.HeardAt < _timeout / 2;

    private long DueAt(ulong id) => _bids[id].Since + ((WaitTimeouts * _timeout) << _failures.GetValueOrDefault(id));

    private readonly record struct Bid(ulong Priority, long Since, long HeardAt);
}
