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
    /// <summary>While writes come more often than this, their syncs are the only ones.</summary>
    private const int TicksUntilSync = 10;

    /// <summary>The ticks since the commit index last moved without a sync; null if a sync has followed.</summary>
    private int? _unsyncedTicks;

    private AppendResponse? _lastAcknowledgement;
    private StorageAppendResponse? _lastStored;

    public void Post(StorageAppend append)
    {
        if (append.Entries.Count > 0)
            _unsyncedTicks = null;
        else if (append.HardState is not null)
            _unsyncedTicks = 0;

        if (append is { Entries.Count: 0, Snapshot: null, MustSync: false, SyncsCommit: false, HardState: not null } && OnlyRepeats(append.Responses))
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

    /// <summary>
    /// Has the last commit index stored. A forced new cluster drops the entries after it, and the database may not have them for seconds. A member
    /// that is alone keeps all its entries, so it needs no sync.
    /// </summary>
    public void OnTick(bool isAlone)
    {
        _unsyncedTicks++;
        if (_unsyncedTicks == 1)
            log.Flushes.TryPost(LogFlush.Write);
        if (_unsyncedTicks != TicksUntilSync)
            return;
        _unsyncedTicks = null;
        if (!isAlone)
            log.Flushes.TryPost(LogFlush.Sync);
    }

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
