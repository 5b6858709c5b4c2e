using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Errors;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Proposes requests in their order. They wait here while there is no leader, or while the leader transfers leadership; each has its own
/// timeout. Proposals that other members have forwarded wait too, and go to the next leader.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class ProposalQueue(LocalMember member, EngineState state, RaftNode node, ConsensusInbox inbox, PendingRequests pending)
{
    /// <summary>Forwarded proposals that may wait; more are dropped, as Raft would drop them all.</summary>
    private const int ForwardedMax = 4_096;

    /// <summary>Requests that a leader appends at once, and their bytes: about what fits into one message to a follower.</summary>
    private const int TogetherMax = 1_024;

    private const int LedBytesMax = 512 * 1024;

    /// <summary>The bytes that are forwarded to the leader in one message. While a stream is down, etcd accepts at most twice as many.</summary>
    private const int ForwardedBytesMax = 32 * 1024;

    private readonly Queue<PendingRequest> _waiting = new();
    private readonly Queue<(Proposal Proposal, long Deadline)> _forwarded = new();
    private readonly long _forwardedTimeout = member.Clock.TimestampsOf(2 * member.Options.ElectionTimeout);
    private readonly ReadOnlyMemory<byte>[] _together = new ReadOnlyMemory<byte>[TogetherMax];
    private readonly GroupCommit _group = new(node, member.Clock);
    private bool _held;

    /// <summary>True if this member was removed from the cluster: nothing is proposed.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>When <see cref="Run"/> has something to do by itself, as a timestamp.</summary>
    public long WakeAt => _group.WakeAt;

    /// <summary>Tries again to propose: a tick has passed, or the leader has changed.</summary>
    public void Release() => _held = false;

    /// <summary>Passes a proposal that another member has forwarded to Raft, or queues it.</summary>
    public void Step(Proposal proposal, long now)
    {
        if (JoinsGroup(proposal, now))
            _forwarded.Enqueue((proposal, now + _forwardedTimeout));
        else if (_held || node.Step(proposal) == StepResult.Dropped)
            Keep(proposal, now);
    }

    public bool Run(long now)
    {
        if (GroupHolds(WaitingCount, now))
            return false;
        bool worked = Propose(now);
        _group.Proposed(now);
        return worked;
    }

    private int WaitingCount => inbox.Proposals.Count + _waiting.Count + _forwarded.Count;

    /// <summary>Large proposals do not wait, because nothing here accounts for their memory.</summary>
    private bool JoinsGroup(Proposal proposal, long now) => ConsensusInbox.BytesOf(proposal) <= ForwardedBytesMax && GroupHolds(WaitingCount + 1, now);

    /// <summary>A member that is alone sends no messages, and what arrives during a sync shares the next one anyway. So any number is a full group there.</summary>
    private bool GroupHolds(int waiting, long now) => _group.Holds(state.LeadsAlone ? int.MaxValue : waiting, now);

    private bool Propose(long now)
    {
        List<PendingRequest> arrived = inbox.Proposals.TakeAll();
        if (arrived.Count == 0 && _waiting.Count == 0 && _forwarded.Count == 0)
            return false;
        if (CanPropose)
        {
            ProposeForwarded(now);
            while (CanPropose && _waiting.TryPeek(out PendingRequest? first))
            {
                if (first.Task.IsCompleted || TryPropose(first, now))
                    _waiting.Dequeue();
            }
        }

        for (int i = 0; i < arrived.Count;)
        {
            int together = CanPropose ? ProposeTogether(arrived, i, now) : 0;
            i += together;
            if (together > 0)
                continue;
            if (!CanPropose || !TryPropose(arrived[i], now))
                _waiting.Enqueue(arrived[i]);
            i++;
        }

        DropFinished();
        return arrived.Count > 0;
    }

    private bool CanPropose => !_held && !IsRemoved && node.Lead != 0;

    private bool MayPropose(PendingRequest request) => request.LeaderTerm is not { } term || (node.Role == RaftRole.Leader && node.Term == term);

    private void Keep(Proposal proposal, long now)
    {
        // Without a leader it would have been dropped at its sender as well.
        if (node.Role != RaftRole.Leader || _forwarded.Count >= ForwardedMax)
            return;
        _held = true;
        _forwarded.Enqueue((proposal, now + _forwardedTimeout));
    }

    private void ProposeForwarded(long now)
    {
        while (_forwarded.TryPeek(out (Proposal Proposal, long Deadline) first))
        {
            if (now <= first.Deadline && node.Step(first.Proposal) == StepResult.Dropped && node.Role == RaftRole.Leader)
            {
                _held = true;
                return;
            }

            _forwarded.Dequeue();
        }
    }

    /// <summary>Proposes requests that arrived together as a group, with one append to the log and one message to each member.</summary>
    /// <returns>The number proposed; 0 if the first has to be proposed separately.</returns>
    private int ProposeTogether(List<PendingRequest> arrived, int from, long now)
    {
        int bytesMax = node.Role == RaftRole.Leader ? LedBytesMax : ForwardedBytesMax;
        int bytes = 0;
        int count = 0;
        while (count < _together.Length && from + count < arrived.Count && arrived[from + count] is { Change: null, Data: var data } request && MayPropose(request))
        {
            bytes += data.Length;
            if (bytes > bytesMax)
                break;
            _together[count++] = data;
        }

        if (count < 2)
            return 0;
        StepResult result = node.Propose(_together.AsSpan(0, count));
        _together.AsSpan(0, count).Clear();
        if (result != StepResult.Accepted)
            return 0;
        for (int i = from; i < from + count; i++)
        {
            arrived[i].ProposedAt = now;
            arrived[i].ProposedInTerm = node.Term;
        }

        return count;
    }

    /// <returns>False if the proposal has to wait.</returns>
    private bool TryPropose(PendingRequest proposal, long now)
    {
        if (!MayPropose(proposal))
        {
            Refuse(proposal, EtcdErrors.NotLeader);
            return true;
        }

        proposal.ProposedAt = now;
        StepResult result = proposal.Change is { } change ? node.Propose(change) : node.Propose(proposal.Data);
        if (result == StepResult.Accepted)
        {
            proposal.ProposedInTerm = node.Term;
            return true;
        }

        // A leader that drops proposals is transferring leadership, which lasts at most an election timeout.
        _held = node.Role == RaftRole.Leader;
        if (_held)
            return false;
        Refuse(proposal, MemberErrors.ProposalDropped);
        return true;
    }

    private void Refuse(PendingRequest proposal, EtcdError error)
    {
        if (pending.Refuse(proposal.Id, error))
            member.Metrics.ProposalsFailed.Increment();
    }

    /// <summary>Removes requests that have timed out, so that the queue is never longer than the number of waiting callers.</summary>
    private void DropFinished()
    {
        while (_waiting.TryPeek(out PendingRequest? first) && first.Task.IsCompleted)
            _waiting.Dequeue();
    }
}
