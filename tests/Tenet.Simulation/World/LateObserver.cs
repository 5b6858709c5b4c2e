using Tenet.Raft;
using Tenet.Server;
using Tenet.Simulation.Checking;

namespace Tenet.Simulation.Worlds;

/// <summary>A member's observer from before it is known which member that is: one that joins learns its identifier while it starts.</summary>
internal sealed class LateObserver(ClusterChecker? checker, SimProcess process) : IMemberObserver
{
    private IMemberObserver? _observer;

    private IMemberObserver Observer => _observer ??= checker!.ObserverOf(process.Transport.Local!.MemberId, process.Life);

    public void Applying(in Entry entry)
    {
        process.World.Healings.Applying(entry);
        process.World.Model?.Applying(process.Machine, entry, process.World.Now);
        if (checker is null)
            return;

        // A mute founder applies only the founding entries.
        if (process.Probe is not null)
            Observer.Applying(entry);
        else
            checker.Reference.Apply(entry);
    }

    public void Installing(Snapshot snapshot)
    {
        process.Snapshots++;
        process.Outcomes?.InstallsSnapshot();
        if (checker is not null)
            Observer.Installing(snapshot);
    }
}
