using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Simulation.Features;

namespace Tenet.Simulation.Worlds;

/// <summary>
/// The threads of a process that wait for a frozen disk, each with all its turns. A turn cannot be stopped halfway. So log and commit wait before they
/// begin, because others act on what they report. Any other turn that touches the disk ends, and its thread waits afterwards.
/// </summary>
internal sealed class HeldThreads
{
    private readonly SimProcess _process;
    private readonly MemberEngine _engine;
    private readonly Dictionary<TurnSlot, long> _held = [];
    private bool _isSplit;

    public HeldThreads(SimProcess process)
    {
        _process = process;
        _engine = process.Member!.Engine;
        _engine.OthersJoined = () => _isSplit = true;
    }

    /// <returns>True if the turn has something to write to a frozen disk, and must not run.</returns>
    public bool HoldBefore(TurnSlot slot)
    {
        Volumes frozen = _process.Machine.Frozen;
        LogInbox log = _engine.Inboxes.Log;
        bool waits = slot.Turn.Name switch
        {
            "log" => frozen.HasFlag(Volumes.Log) && log.Appends.Count + log.Flushes.Count + log.Snapshots.Count > 0,
            "commit" => frozen.HasFlag(Volumes.Data) && _engine.Inboxes.Commits.Count > 0,
            _ => false,
        };
        if (waits)
            Hold(slot);
        return waits;
    }

    public void Hold(TurnSlot slot)
    {
        World world = _process.World;
        world.Features.Add(FeatureEvent.HeldThreads);
        world.Trace.Add(world.Now, TraceKind.Fault, _process.Machine.Name, slot.Number, 0, $"the thread of {slot.Turn.Name} waits for the disk");
        IReadOnlyList<ITurn> turns = _engine.OtherShells.FirstOrDefault(shell => shell.Turns.Contains(slot.Turn))?.Turns ?? (_isSplit ? [slot.Turn] : _engine.EngineShell.Turns);
        foreach (TurnSlot other in _process.Slots.Where(other => turns.Contains(other.Turn)))
        {
            _held.TryAdd(other, other.NotBefore);
            other.NotBefore = long.MaxValue;
        }
    }

    public void Release()
    {
        foreach ((TurnSlot slot, long notBefore) in _held)
            slot.NotBefore = notBefore;
        _held.Clear();
    }
}
