using Tenet.Server.Loops;

namespace Tenet.Simulation.Worlds;

/// <summary>One loop of a process as the scheduler sees it.</summary>
internal sealed class TurnSlot(SimProcess process, ITurn turn, int number)
{
    public SimProcess Process => process;

    public ITurn Turn => turn;

    public int Number => number;

    /// <summary>Whether its thread waits for the disk: its turns cost what the disk costs.</summary>
    public bool WaitsForDisk { get; } = turn.Name is "log" or "commit";

    /// <summary>The timestamp until which it sleeps; 0 if something has happened in its process since it last found nothing to do.</summary>
    public long WakeAt { get; private set; }

    /// <summary>Its thread is busy, or not given a processor, until then.</summary>
    public long NotBefore { get; set; }

    public void Wake()
    {
        if (WakeAt == 0)
            return;
        WakeAt = 0;

        // A real turn writes and then waits for the disk, and its effects follow the wait. So the simulation waits before the turn.
        if (WaitsForDisk)
            NotBefore = Math.Max(NotBefore, process.World.Now + process.Machine.DiskTime());
    }

    public void Sleep() => WakeAt = Math.Max(1, turn.WakeAt);
}
