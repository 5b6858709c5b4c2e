using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>All clients of a world.</summary>
internal sealed class ClientLoad
{
    private const int WitnessesOfEach = 2;

    private readonly World _world;
    private readonly SeededRandom _random;
    private readonly List<ClientPort> _ports = [];
    private readonly List<Func<Task>> _clients = [];
    private readonly List<Task> _running = [];
    private readonly Client _auditor;
    private readonly List<Watcher> _watchers = [];
    private readonly List<Client> _witnesses = [];
    private readonly Dictionary<string, UInt128> _writeIds = [];
    private readonly Import _import;
    private readonly Session _compactor;
    private readonly BulkClient _snapshotReader;
    private Task _snapshotRead = Task.CompletedTask;

    public ClientLoad(World world, SeededRandom random)
    {
        _world = world;
        _random = random;
        CallPlan calls = world.Plan.Calls;
        bool UsesIds() => calls.ShareWithIds > 0 && world.Plan.WithChecks && random.Chance(calls.ShareWithIds);
        for (int i = 0; i < world.Plan.Clients; i++)
            _clients.Add(new Client(world, NewPort(Administrator.UserOf(i)), random.Fork(), UsesIds()).RunAsync);
        for (int i = 0; i < calls.BulkClients; i++)
            _clients.Add(new BulkClient(world, NewPort(Administrator.UserOf(i)), random.Fork(), UsesIds()).RunAsync);
        for (int i = 0; i < calls.Readers; i++)
            _clients.Add(new Reader(world, NewPort(Credentials.RootCertificate), random.Fork()).RunAsync);
        for (int i = 0; i < calls.Lockers; i++)
            _clients.Add(new Locker(world, NewPort(Administrator.UserOf(i)), random.Fork()).RunAsync);
        for (int i = 0; i < world.Plan.Watchers + calls.BulkClients; i++)
            _watchers.Add(new Watcher(world, NewPort(Administrator.UserOf(i)), random.Fork(), i, isBulk: i < calls.BulkClients));
        for (int i = 0; i < WitnessesOfEach * world.Members.Count; i++)
            _witnesses.Add(new Client(world, NewPort(Credentials.RootCertificate), random.Fork()));
        _auditor = new Client(world, NewPort(Credentials.RootCertificate), random.Fork());
        _import = new Import(world, NewPort(Credentials.RootCertificate), random.Fork());
        ClientPort root = NewPort(Credentials.RootCertificate);
        _compactor = new Session(world, root, random.Fork(), TimeSpan.FromSeconds(3));
        _snapshotReader = new BulkClient(world, root, random.Fork());
        Operator = new Operator(world, root);
        Administrator = new Administrator(world, root, random.Fork());
        if (calls.HasUsers)
            _clients.AddRange([Administrator.RunAsync, new Stranger(world, NewPort(Credentials.Nobody), random.Fork()).RunAsync]);
    }

    public Operator Operator { get; }

    public Administrator Administrator { get; }

    public Tenant Tenant => field ??= new(_world, NewPort(Credentials.RootCertificate), _random.Fork());

    public Hoarder Hoarder => field ??= new(_world, NewPort(Credentials.RootCertificate), _random.Fork());

    public Caretaker Caretaker => field ??= new(_world, NewPort(Credentials.RootCertificate), _random.Fork());

    /// <summary>One for each machine.</summary>
    public IReadOnlyList<LocalClient> LocalClients => field ??= [.. _world.Members.Select(machine => new LocalClient(machine, NewPort(Credentials.RootCertificate)))];

    /// <summary>Runs code as a client. The run waits for it at its end, and fails if it throws.</summary>
    public Task Start(Func<Task> client)
    {
        _world.Clients.Within(() => _running.Add(client()));
        return _running[^1];
    }

    /// <summary>Compacts all history that clients know of, as root; to be awaited by clients' code.</summary>
    public Task CompactAsync(SimMember member)
    {
        _compactor.Target = member;
        return _compactor.CallAsync<CompactionResponse>(new CompactionRequest { Revision = Math.Max(1, _world.HighestRevision) });
    }

    /// <summary>A snapshot is on its way to a member. Chance alone would seldom have a large answer half sent when it arrives.</summary>
    public void ReadDuringSnapshot(SimMember member)
    {
        if (_world.Plan.Calls.BulkClients > 0 && !IsStopping && _snapshotRead.IsCompleted)
            _snapshotRead = Start(() => _snapshotReader.ReadAtAsync(member));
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
        foreach (Func<Task> client in _clients)
            _running.Add(client());
        foreach (Watcher watcher in _watchers)
            watcher.Begin();
        foreach ((TimeSpan at, int count) in _world.Plan.Imports)
            _world.After(at, () => Start(() => _import.RunAsync(count / _world.Plan.Thinning)));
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

    public void Disconnect() => _ports.ForEach(static port => port.Disconnect());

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

    /// <summary>Each user counts from 1, so that the same IDs of several users are under way together.</summary>
    public UInt128 NextWriteId(string user) => _writeIds[user] = _writeIds.GetValueOrDefault(user) + 1;

    public ClientPort NewPort(Credentials credentials)
    {
        _ports.Add(new ClientPort(_world, _random.Fork(), _ports.Count, credentials));
        return _ports[^1];
    }
}
