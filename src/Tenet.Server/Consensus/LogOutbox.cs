using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Passes Raft's appends to the log loop. One that only moves the commit index needs no sync, so it wakes nobody: it is saved with the next one, or
/// after the next tick. Nor does a follower answer the message that brought it, since the leader has had the same acknowledgement before. If that one
/// was lost, the leader asks again after a heartbeat, with a commit index that is not new.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class LogOutbox(LogInbox log)
{
    private AppendResponse? _lastAcknowledgement;
    private StorageAppendResponse? _lastStored;

    public void Post(StorageAppend append)
    {
        if (append is { Entries.Count: 0, Snapshot: null, MustSync: false, HardState: not null } && OnlyRepeats(append.Responses))
        {
            log.Appends.PostQuietly(new StorageAppend { HardState = append.HardState });
            return;
        }

        for (int i = 0; i < append.Responses.Count; i++)
        {
            _lastAcknowledgement = append.Responses[i] as AppendResponse ?? _lastAcknowledgement;
            _lastStored = append.Responses[i] as StorageAppendResponse ?? _lastStored;
        }

        log.Appends.TryPost(append);
    }

    public void OnTick() => log.Appends.WakeIfAny();

    private bool OnlyRepeats(IReadOnlyList<Message> responses)
    {
        for (int i = 0; i < responses.Count; i++)
        {
            bool isRepeated = responses[i] switch
            {
                AppendResponse { Reject: false } acknowledgement => acknowledgement == _lastAcknowledgement,
                StorageAppendResponse { Snapshot: null } stored => stored == _lastStored,
                _ => false,
            };
            if (!isRepeated)
                return false;
        }

        return true;
    }
}
