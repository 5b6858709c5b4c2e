using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.State.Apply;

namespace Tenet.Server.Consensus;

/// <summary>The leader's side of <see cref="BoundProposals"/>. It appends each at most once and only in its term, and no write ID that its log has.</summary>
/// <remarks>
/// Its memory need not outlast the term, because a member that starts again never leads the same term. Each leader checks IDs against its own log, and the
/// committed log up to any entry is that of the entry's leader. So no ID is committed twice. Belongs to the consensus loop.
/// </remarks>
internal sealed class ProposalIntake(RaftNode node, WriteOutcomes outcomes)
{
    /// <summary>The highest number that was taken from each member in this term.</summary>
    private readonly Dictionary<ulong, ulong> _numbers = [];

    /// <summary>The IDs in the log that <see cref="WriteOutcomes"/> may not have yet, up to <see cref="_seenIndex"/>.</summary>
    private readonly HashSet<WriteKey> _unapplied = new(WriteOutcomes.Keys);

    private readonly Queue<(ulong Index, WriteKey Key)> _unappliedInOrder = new();
    private readonly HashSet<WriteKey> _inProposal = new(WriteOutcomes.Keys);
    private ulong _seenIndex;
    private ulong _term;

    /// <param name="proposal">A bound proposal.</param>
    /// <param name="receipt">For its sender, if that has asked for one or should not wait for some of the entries.</param>
    /// <returns><see cref="StepResult.Dropped"/> if it may be taken later.</returns>
    public StepResult Take(Proposal proposal, out ProposalReceipt? receipt)
    {
        receipt = null;
        if (node.Role != RaftRole.Leader || proposal.Term != node.Term || !node.HasMember(proposal.From))
            return StepResult.Accepted;
        if (_term != node.Term)
            BeginTerm();
        ulong taken = _numbers.GetValueOrDefault(proposal.From);
        Proposal admitted = proposal.Number > taken ? WithoutKnownIds(proposal) : proposal with { Entries = [] };
        if (admitted.Entries.Count > 0 && node.Step(admitted) == StepResult.Dropped)
            return StepResult.Dropped;
        _numbers[proposal.From] = taken = Math.Max(taken, proposal.Number);
        if (admitted.Entries.Count == 0 || admitted.Entries.Count < proposal.Entries.Count)
            receipt = new ProposalReceipt(proposal.From, node.Id, node.Term, taken, node.LastIndex);
        return StepResult.Accepted;
    }

    private void BeginTerm()
    {
        (_term, _seenIndex) = (node.Term, 0);
        _numbers.Clear();
        _unapplied.Clear();
        _unappliedInOrder.Clear();
    }

    /// <summary>The sender has looked at the log up to its checked index, and this leader looks at the rest. If it cannot, the sender comes again with a later one.</summary>
    private Proposal WithoutKnownIds(Proposal proposal)
    {
        if (proposal.CheckedIndex == 0)
            return proposal;
        FollowLog();
        _inProposal.Clear();
        List<Entry> admitted = new(proposal.Entries.Count);
        for (int i = 0; i < proposal.Entries.Count; i++)
        {
            Entry entry = proposal.Entries[i];
            if (WriteNote.Read(entry.Data.Span)?.Key is not { } key || (!_unapplied.Contains(key) && outcomes.IsAbsentAfter(proposal.CheckedIndex, key) && _inProposal.Add(key)))
                admitted.Add(entry);
        }

        return admitted.Count == proposal.Entries.Count ? proposal : proposal with { Entries = admitted };
    }

    /// <summary>Raft hears that an entry is applied only after the table has its ID.</summary>
    private void FollowLog()
    {
        while (_unappliedInOrder.TryPeek(out (ulong Index, WriteKey Key) oldest) && oldest.Index <= node.Applied)
            _unapplied.Remove(_unappliedInOrder.Dequeue().Key);
        foreach (Entry entry in node.EntriesAfter(Math.Max(_seenIndex, node.Applied)))
        {
            if (entry.Type == EntryType.Normal && WriteNote.Read(entry.Data.Span)?.Key is { } key && _unapplied.Add(key))
                _unappliedInOrder.Enqueue((entry.Index, key));
        }

        _seenIndex = node.LastIndex;
    }
}
