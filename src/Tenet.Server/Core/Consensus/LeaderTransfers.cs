using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>Transfers leadership to a chosen voter, and answers the caller when it leads (docs/spec/consensus.md, 1.12 and 3.7).</summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class LeaderTransfers(MemberOptions options, TimeProvider clock, IPeerTransport peers, RaftNode node)
{
    private readonly List<LeaderTransferRequest> _waiting = [];

    // Raft gives a transfer up after an election timeout; the message that starts the election may have been lost.
    private readonly long _askAgainAfter = clock.TimestampsOf(options.ElectionTimeout);

    /// <summary>The member that an operator is making the leader; otherwise 0.</summary>
    public ulong Chosen => _waiting.FindLast(static request => request.IsChoice)?.To.Value ?? 0;

    public void Add(LeaderTransferRequest request, long now)
    {
        if (node.Role != RaftRole.Leader)
        {
            request.TrySetResult(EtcdErrors.NotLeader);
            return;
        }

        _waiting.Add(request);
        Ask(request, now);
    }

    /// <summary>Answers finished transfers and retries the others. Called after each tick, and when the leader has changed.</summary>
    public void Check(long now)
    {
        for (int i = _waiting.Count - 1; i >= 0; i--)
        {
            LeaderTransferRequest request = _waiting[i];
            bool leads = node.Lead == request.To;
            bool isGone = request.NeedsConnection && peers.ConnectedSince(request.To) is null;

            // Only a leader can transfer leadership, so after a third member was elected there is nothing to wait for.
            bool anotherLeads = node.Lead != 0 && node.Lead != node.Id;
            if (leads || anotherLeads || isGone || now >= request.Deadline || request.Cancellation.IsCancellationRequested)
            {
                _waiting.RemoveAt(i);
                request.TrySetResult(leads ? null : EtcdErrors.TimeoutLeaderTransfer);
            }
            else if (node.Role == RaftRole.Leader && now - request.AskedAt > _askAgainAfter)
            {
                Ask(request, now);
            }
        }
    }

    /// <summary>The member stops.</summary>
    public void Stop()
    {
        foreach (LeaderTransferRequest request in _waiting)
            request.TrySetResult(EtcdErrors.Stopped);
        _waiting.Clear();
    }

    private void Ask(LeaderTransferRequest request, long now)
    {
        request.AskedAt = now;
        node.TransferLeader(request.To);
    }
}
