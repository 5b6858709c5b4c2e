using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>
/// Proposes requests in their order. They wait here while there is no leader, or while the leader transfers leadership; each has its own
/// timeout. Proposals that other members have sent wait too. The plain ones among them go to the next leader.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class ProposalQueue(
    LocalMember member, EngineState state, IPeerTransport peers, RaftNode node, ConsensusInbox inbox, PendingRequests pending, WriteOutcomes outcomes, BoundProposals bound)
{
    /// <summary>Forwarded proposals that may wait; more are dropped, as Raft would drop them all.</summary>
    private const int ForwardedMax = 4_096;

    /// <summary>Requests that a leader appends at once, and their bytes: about what fits into one message to a follower.</summary>
    private const int TogetherMax = 1_024;

    private const int LedBytesMax = 512 * 1024;

    /// <summary>The bytes that are forwarded to the leader in one message. While a stream is down, etcd accepts at most twice as many.</summary>
    private const int ForwardedBytesMax = 32 * 1024;

    private readonly List<PendingRequest> _waiting = [];
    private readonly List<PendingRequest> _together = [];
    private readonly Queue<(Proposal Proposal, long Deadline)> _forwarded = new();
    private readonly long _forwardedTimeout = member.Clock.TimestampsOf(2 * member.Options.ElectionTimeout);
    private readonly GroupCommit _group = new(node, member.Clock);
    private bool _held;

    /// <summary>True if this member was removed from the cluster: nothing is proposed.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>When <see cref="Run"/> has something to do by itself, as a timestamp.</summary>
    public long WakeAt => _group.WakeAt;

    /// <summary>Tries again to propose: a tick has passed, or the leader has changed.</summary>
    public void Release()
    {
        _held = false;

        // So the queue is no longer than the number of waiting callers.
        _waiting.RemoveAll(static request => request.Task.IsCompleted);
    }

    /// <summary>Passes a proposal that another member has forwarded to Raft, or queues it.</summary>
    public void Step(Proposal proposal, long now)
    {
        if (JoinsGroup(proposal, now))
        {
            _forwarded.Enqueue((proposal, now + _forwardedTimeout));
            return;
        }

        // A bound proposal that is overtaken would have to be sent again.
        if (CanPropose)
            ProposeForwarded(now);
        if (_held || StepForwarded(proposal) == StepResult.Dropped)
            Keep(proposal, now);
    }

    public bool Run(long now)
    {
        if (bound.TakeDead() is { } dead)
            _waiting.InsertRange(0, dead);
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
        _waiting.AddRange(arrived);
        if (CanPropose)
            ProposeForwarded(now);
        int done = 0;
        while (CanPropose && done < _waiting.Count)
            done = ProposeTogether(done, now);
        _waiting.RemoveRange(0, done);
        return arrived.Count > 0 || done > 0;
    }

    private bool CanPropose => !_held && !IsRemoved && node.Lead != 0;

    private StepResult StepForwarded(Proposal proposal) => proposal.Number == 0 ? node.Step(proposal) : bound.Take(proposal);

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
            if (now <= first.Deadline && StepForwarded(first.Proposal) == StepResult.Dropped && node.Role == RaftRole.Leader)
            {
                _held = true;
                return;
            }

            _forwarded.Dequeue();
        }
    }

    /// <summary>Proposes waiting requests as a group, with one append to the log and one message to each member.</summary>
    /// <returns>The position of the first request that still waits.</returns>
    private int ProposeTogether(int from, long now)
    {
        bool isBound = node.Role == RaftRole.Leader || peers.TakesBoundProposals(node.Lead);

        // Read before the table is asked, which has every ID up to this index by then.
        ulong applied = state.AppliedIndex;
        int next = Gather(from, isBound);
        if (_together.Count == 0)
            return next;

        var entries = new Entry[_together.Count];
        bool hasIds = false;
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = EntryOf(_together[i]);
            hasIds |= _together[i].Context is IdentifiedCall;
        }

        ulong number = isBound ? bound.Send(entries, hasIds ? applied : 0) : 0;

        // A leader that drops proposals is transferring leadership, which lasts at most an election timeout.
        _held = isBound ? number == 0 : node.Step(new Proposal(node.Id, node.Id, entries)) == StepResult.Dropped;
        foreach (PendingRequest request in _together)
            (request.ProposedAt, request.ProposedInTerm, request.ProposalNumber) = (now, _held ? 0 : node.Term, number);
        _together.Clear();
        return _held ? from : next;
    }

    /// <summary>Fills <see cref="_together"/>, and answers the requests that must not be proposed.</summary>
    /// <returns>The position after them.</returns>
    private int Gather(int from, bool isBound)
    {
        int bytesLeft = node.Role == RaftRole.Leader ? LedBytesMax : ForwardedBytesMax;
        int next = from;
        for (; next < _waiting.Count && _together.Count < TogetherMax; next++)
        {
            PendingRequest request = _waiting[next];
            if (_together.Count > 0 && request.Data.Length > bytesLeft)
                break;
            if (request.Task.IsCompleted || IsRefused(request, isBound))
                continue;
            _together.Add(request);
            bytesLeft -= request.Data.Length;
        }

        return next;
    }

    private bool IsRefused(PendingRequest request, bool isBound)
    {
        if (RefusalOf(request, isBound) is not { } refusal)
            return false;

        // The caller of a write whose ID is known gets that write's result.
        if (pending.Refuse(request.Id, refusal) && refusal != OnceErrors.CannotTell)
            member.Metrics.ProposalsFailed.Increment();
        return true;
    }

    private EtcdError? RefusalOf(PendingRequest request, bool isBound)
    {
        if (request.LeaderTerm is { } term && (node.Role != RaftRole.Leader || node.Term != term))
            return EtcdErrors.NotLeader;
        if (request.ProposedAt != 0 && request.Context is { Cancellation.IsCancellationRequested: true })
            return EtcdErrors.RequestCanceled;

        // A leader that gets plain proposals would append an ID twice.
        if (request.Context is IdentifiedCall call && !(isBound && outcomes.IsAbsentAfter(call.TicketIndex, call.Note.Key)))
            return OnceErrors.CannotTell;
        return null;
    }

    private static Entry EntryOf(PendingRequest request) =>
        request.Change is { } change ? new(0, 0, EntryType.ConfChange, RaftCodec.ToBytes(change)) : new(0, 0, EntryType.Normal, request.Data);
}
