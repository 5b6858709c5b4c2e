using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Has the commit of another member's removal synced before it is applied, and before that member hears of it. Otherwise the survivor of two voters
/// could forget the commit in a power failure, and wait for a vote from the removed one.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class RemovalCommits(EngineState state, RaftNode node, ApplyInbox apply, PeerOutbox outbox)
{
    private readonly List<Removal> _unsynced = [];
    private ulong _commit = node.Commit;

    /// <summary>Must see each Ready after its position is published, and before the log loop gets its append.</summary>
    /// <returns>The messages that may go out at once.</returns>
    public IReadOnlyList<Message> Review(Ready ready)
    {
        if (ready.Append is { HardState.Commit: var commit } append && commit > _commit)
        {
            ulong index = state.Position.ChangeIndex;
            if (index > _commit && index <= commit && OtherRemovedAt(index) is { } removed)
            {
                append.SyncsCommit = true;
                _unsynced.Add(new Removal(append, index, removed));
            }

            _commit = commit;
        }

        return _unsynced is [.., var last] ? [.. ready.Messages.Select(last.Conceal)] : ready.Messages;
    }

    /// <summary>Passes committed entries on to the apply loop, now or after the sync.</summary>
    public void Apply(StorageApply entries)
    {
        if (_unsynced is [.., var last])
            last.Applies.Add(entries);
        else
            apply.Work.TryPost(new ApplyWork.Entries(entries));
    }

    public void OnStored(StorageAppend append, long now)
    {
        if (_unsynced is not [var first, ..] || first.Append != append)
            return;
        _unsynced.RemoveAt(0);

        // Once the removal is applied, nothing is sent to that member.
        if (first.News is { } news)
            outbox.Send([news], now);
        foreach (StorageApply entries in first.Applies)
            apply.Work.TryPost(new ApplyWork.Entries(entries));
    }

    private ulong? OtherRemovedAt(ulong index)
    {
        if (node.EntryAt(index) is not { Type: EntryType.ConfChange } entry)
            return null;
        ConfChange change = RaftCodec.ReadConfChange(entry.Data);
        return change.Type == ConfChangeType.RemoveNode && change.NodeId != node.Id ? change.NodeId : null;
    }

    private sealed record Removal(StorageAppend Append, ulong Index, ulong Member)
    {
        public List<StorageApply> Applies { get; } = [];

        /// <summary>The last message that would have told the member of the commit.</summary>
        public Message? News { get; private set; }

        public Message Conceal(Message message)
        {
            Message? concealed = message switch
            {
                AppendEntries append when append.To == Member && append.Commit >= Index => append with { Commit = Index - 1 },
                Heartbeat heartbeat when heartbeat.To == Member && heartbeat.Commit >= Index => heartbeat with { Commit = Index - 1 },
                _ => null,
            };
            if (concealed is not null)
                News = message;
            return concealed ?? message;
        }
    }
}
