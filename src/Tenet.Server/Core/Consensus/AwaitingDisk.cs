using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Holds back work until the data that it depends on is durable: responses, vote requests, and committed entries that are still being written.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class AwaitingDisk(EngineState state, RaftNode node, ApplyInbox apply, PeerOutbox outbox)
{
    private readonly List<Message> _leaving = [];
    private readonly RemovalCommits _removals = new(state, node, apply, outbox);

    // Only the bootstrap of a cluster has such entries.
    private readonly Queue<(ulong LastAppended, StorageApply Apply)> _applies = new();

    // Vote requests are sent only after their term and this member's own vote are durable. Otherwise this member could be elected, lose both in a power
    // failure, and be elected again in the same term with a different log.
    private readonly Queue<(StorageAppend Append, Message Request)> _voteRequests = new();

    private ulong _persistedIndex;
    private StorageAppendResponse? _lastStored;

    /// <summary>Holds back the requests for votes of a Ready, and its news of a removal.</summary>
    /// <returns>The messages that may go out at once.</returns>
    public IReadOnlyList<Message> HoldMessages(Ready ready)
    {
        IReadOnlyList<Message> messages = _removals.Review(ready);
        if (ready.HardState is null)
            return messages;
        List<Message>? others = null;
        for (int i = 0; i < messages.Count; i++)
        {
            if (messages[i] is VoteRequest { PreVote: false } request)
            {
                others ??= [.. messages.Take(i)];
                _voteRequests.Enqueue((ready.Append!, request));
            }
            else
            {
                others?.Add(messages[i]);
            }
        }

        return others ?? messages;
    }

    /// <summary>Passes a Ready's committed entries on to the apply loop, now or when the disk holds them.</summary>
    public void Apply(Ready ready)
    {
        if (ready.Apply is not { } entries)
            return;
        if (ready.Append is { Entries: { Count: > 0 } appended } && entries.Entries[^1].Index >= appended[0].Index)
            _applies.Enqueue((appended[^1].Index, entries));
        else
            _removals.Apply(entries);
    }

    /// <summary>An append is durable: tells Raft, and releases what waited for it. <see cref="Send"/> sends the messages.</summary>
    public void OnStored(StorageAppend append, long now)
    {
        if (append.Snapshot is { } snapshot)
            _persistedIndex = snapshot.Index;
        if (append.Entries.Count > 0)
            _persistedIndex = append.Entries[^1].Index;
        Answer(append.Responses);
        while (_voteRequests.TryPeek(out (StorageAppend Append, Message Request) request) && request.Append == append)
            _leaving.Add(_voteRequests.Dequeue().Request);
        while (_applies.TryPeek(out (ulong LastAppended, StorageApply Apply) held) && held.LastAppended <= _persistedIndex)
            _removals.Apply(_applies.Dequeue().Apply);
        _removals.OnStored(append, now);
    }

    /// <summary>Sends the released messages.</summary>
    public void Send(long now)
    {
        if (_leaving.Count == 0)
            return;
        outbox.SendStored(_leaving, now);
        _leaving.Clear();
    }

    private void Answer(IReadOnlyList<Message> responses)
    {
        for (int i = 0; i < responses.Count; i++)
        {
            Message response = responses[i];
            if (response.To != node.Id)
            {
                _leaving.Add(response);
                continue;
            }

            // While entries are being written, every further append repeats the response for the last of them.
            if (response is StorageAppendResponse { Snapshot: null } stored)
            {
                if (stored == _lastStored)
                    continue;
                _lastStored = stored;
            }

            node.Step(response);
        }
    }
}
