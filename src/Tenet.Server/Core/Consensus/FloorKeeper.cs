using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>Holds Raft to the healing's <see cref="Floor"/>, and publishes the position from which other members take theirs.</summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class FloorKeeper(EngineState state, IHealing healing, RaftNode node, MemoryStorage storage)
{
    private Floor? _floor;
    private ulong _changeIndex;

    /// <summary>Must be asked before Raft gets a tick or a message.</summary>
    /// <returns>False while the member is mute.</returns>
    public bool TakesPart()
    {
        // The healing sets the floor before it ends the muteness, so they are read in the other order.
        if (healing.Log.IsMute)
            return false;
        Floor? floor = healing.Log.Floor;
        if (!ReferenceEquals(floor, _floor))
            node.TakeFloor(_floor = floor);
        return true;
    }

    public bool Admits(Message message) => TakesPart() && _floor?.Members?.Contains(message.From) != false;

    /// <summary>The floor ends when term, vote and applied entries on disk make it needless.</summary>
    public void OnTick()
    {
        if (_floor is not { } floor)
            return;
        HardState stored = storage.InitialState.HardState;
        bool hasVoted = stored.Term > floor.Term || (stored.Term == floor.Term && stored.Vote != 0);
        ulong applied = Math.Min(node.Applied, storage.LastIndex);
        storage.Term(applied, out ulong term);
        if (hasVoted && floor.IsReachedBy(new EntryId(term, applied)))
            healing.Log.ReportCaughtUp(floor);
    }

    /// <summary>Publishes the position, after Raft has added these entries or this snapshot to its log.</summary>
    public void Publish(IReadOnlyList<Entry> entries, Snapshot? snapshot)
    {
        _changeIndex = Math.Min(snapshot?.Index ?? _changeIndex, node.LastIndex);
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Type != EntryType.Normal)
                _changeIndex = entries[i].Index;
        }

        state.Position = new LogPosition(node.Term, node.IdOf(node.LastIndex), node.IdOf(node.Commit), _changeIndex);
    }
}
