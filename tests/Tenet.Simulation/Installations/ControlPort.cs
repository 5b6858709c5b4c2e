using Tenet.Archive;
using Tenet.Server.Plans;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Installations;

/// <summary>The way from one process to the <see cref="ControlPlane"/>. Its calls take time, so the process may end within one.</summary>
internal sealed class ControlPort(ControlPlane plane, SimProcess process) : IPlanSource, IArchiveStore
{
    public bool RequiresAuthentication => plane.Users is not null;

    public string AdviceAfterLoss => "Ask for a restore, or delete the mark";

    public string Place => SimArchive.Place;

    private IArchiveStore Store => process.IsOver || plane.Outages.HasFlag(Outages.Archive) ? throw new IOException(ArchivePort.Outage) : plane.Archive!;

    public async Task<ClusterPlan> ReadAsync(CancellationToken cancellation)
    {
        await ReachAsync(Outages.Plan, cancellation);
        return plane.Plan;
    }

    public async Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation)
    {
        await ReachAsync(Outages.Mark, cancellation);
        return plane.Mark;
    }

    public async Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation)
    {
        await ReachAsync(Outages.Mark, cancellation);
        plane.Mark = mark;
        await ReachAsync(Outages.Confirmation, cancellation);
    }

    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => Store.List(prefix, cancellation);

    public Stream Read(string name, CancellationToken cancellation) => Store.Read(name, cancellation);

    public void Write(string name, Action<Stream> content, CancellationToken cancellation) => Store.Write(name, content, cancellation);

    public void Delete(string name, CancellationToken cancellation) => Store.Delete(name, cancellation);

    private async Task ReachAsync(Outages part, CancellationToken cancellation)
    {
        TaskCompletionSource arrival = new();
        process.World.After(process.World.Network.Delay(), () => process.Run(arrival.SetResult));
        await arrival.Task;
        cancellation.ThrowIfCancellationRequested();
        if (plane.Outages.HasFlag(part))
            throw new IOException($"no answer ({part})");
    }
}
