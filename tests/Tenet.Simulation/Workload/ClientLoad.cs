using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>All clients of a world.</summary>
internal sealed class ClientLoad
{
    private const int WitnessesOfEach = 2;

    private readonly World _world;
    private readonly List<Client> _clients = [];
    private readonly List<Task> _running = [];
    private readonly Client _auditor;
    private readonly List<Watcher> _watchers = [];
    private readonly List<Client> _witnesses = [];
    private readonly Import _import;

    public ClientLoad(World world, ClientPort port, SeededRandom random)
    {
        _world = world;
        for (int i = 0; i < world.Plan.Clients; i++)
            _clients.Add(new Client(world, port, random.Fork(), i));
        _auditor = new Client(world, port, random.Fork(), world.Plan.Clients);
        for (int i = 0; i < world.Plan.Watchers; i++)
            _watchers.Add(new Watcher(world, port, random.Fork(), i));
        int number = world.Plan.Clients;
        _import = new Import(world, port, random.Fork(), ++number);
        for (int i = 0; i < WitnessesOfEach * world.Members.Count; i++)
            _witnesses.Add(new Client(world, port, random.Fork(), ++number));
    }

    /// <summary>Writes a key at this very member; to be awaited by clients' code.</summary>
    public Task<bool> WriteThroughAsync(SimMember member, PutRequest? request = null) => _auditor.WriteThroughAsync(member, request);

    /// <summary>Clients finish what they are at and begin nothing new.</summary>
    public bool IsStopping { get; private set; }

    /// <summary>Clients begin nothing before this time, so that the cluster is idle.</summary>
    public long RestsUntil { get; set; }

    public bool IsDone => _running.TrueForAll(static task => task.IsCompleted);

    public void Begin() => _world.Clients.Within(() =>
    {
        foreach (Client client in _clients)
            _running.Add(client.RunAsync());
        foreach (Watcher watcher in _watchers)
            watcher.Begin();
        foreach ((TimeSpan at, int count) in _world.Plan.Imports)
            _world.After(at, () => _world.Clients.Within(() => _running.Add(_import.RunAsync(count))));
    });

    /// <summary>
    /// Reads and writes at every machine for a while, including those that clients no longer use. A member that answers based on an outdated
    /// membership then contradicts the others' answers.
    /// </summary>
    public void Witness(TimeSpan time)
    {
        bool goOn = _world.Now < WitnessedUntil;
        WitnessedUntil = _world.Now + time.Ticks;
        if (goOn)
            return;
        for (int i = 0; i < _witnesses.Count; i++)
            _running.Add(_witnesses[i].StayAsync(_world.Members[i / WitnessesOfEach]));
    }

    /// <summary>The time at which the calls started by <see cref="Witness"/> end.</summary>
    public long WitnessedUntil { get; private set; }

    /// <summary>Open watchers must have received everything up to this revision.</summary>
    public void FinishWatches(long revision)
    {
        foreach (Watcher watcher in _watchers)
            watcher.Finish(revision);
    }

    public void Stop() => IsStopping = true;

    /// <summary>A client's own mistake is a mistake of the simulation.</summary>
    public void ThrowIfFailed()
    {
        foreach (Task task in _running)
        {
            if (task.IsFaulted)
                throw new SimulationFailedException("a client failed", task.Exception!.InnerException);
        }
    }
}
