using System.Collections.Concurrent;
using System.Diagnostics;
using Tenet.Bench.Http2;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Kubernetes;

/// <summary>
/// The load of a Kubernetes API server: updates, watches with previous values, paged lists and compaction, all from one thread. A refused call or a missing
/// event fails the run.
/// </summary>
internal sealed class ApiServer : IDisposable
{
    public const int Kinds = 4;

    private const string TxnPath = "/etcdserverpb.KV/Txn";
    private const int Workers = 128;

    /// <summary>grpc-go widens a window when a quarter is used. That of a watch stays at its first size; lists make the others grow.</summary>
    private const int WatchReplenishBytes = 16 * 1024;

    private const int CallReplenishBytes = 256 * 1024;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(10);

    private readonly LoadShape _shape;
    private readonly List<GrpcConnection> _connections = [];
    private readonly ConcurrentQueue<Http2Connection> _reconnected = new();
    private readonly List<Task> _reconnections = [];
    private readonly GrpcConnection[] _watches;
    private readonly ObjectKind[] _kinds;
    private readonly TaskCompletionSource _stored = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;
    private volatile bool _isStopping;
    private long _beganAt;
    private long _sent;
    private int _inFlight;
    private int _lists;
    private int _compactions;
    private bool _isListing;
    private bool _isCompacting;
    private long _revision;
    private long _oldRevision;
    private long _missingEvents;

    public ApiServer(TlsCluster cluster, LoadShape shape)
    {
        _shape = shape;
        _kinds = [.. Enumerable.Range(0, Kinds).Select(number => new ObjectKind(number, shape.Objects / Kinds, shape.ValueBytes, ConnectToAll(cluster)))];
        _watches = [.. Enumerable.Range(0, Kinds * shape.WatchesPerKind)
            .Select(number => Connect(cluster, number % cluster.Size, "/etcdserverpb.Watch/Watch", WatchReplenishBytes))];
    }

    public Latencies Updates { get; } = new();

    public Latencies Events { get; } = new();

    public Latencies Lists { get; } = new();

    /// <summary>The revisions of all acknowledged writes. Read it after <see cref="StopAsync"/>.</summary>
    public List<long> Written { get; } = [];

    /// <summary>The newest acknowledged revision. Each successful update raises it by one.</summary>
    public long Revision => Volatile.Read(ref _revision);

    /// <summary>How many connections were replaced after a GOAWAY.</summary>
    public int Reconnections => _reconnections.Count;

    /// <summary>Stores the objects and starts the load.</summary>
    public async Task StartAsync()
    {
        _running = ConnectionLoop.RunAsync(_connections, Step, _reconnected);
        await await Task.WhenAny(_stored.Task, _running);
    }

    /// <summary>Stops the load, and waits until each watch has got each of its events.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        if (await Task.WhenAny(_running, Task.Delay(StopTimeout)) != _running)
            throw new InvalidOperationException($"{_inFlight} updates have no answer, and {_missingEvents} events are missing");
        await _running;
    }

    /// <summary>Measures the CPU time of all members for an update, in microseconds.</summary>
    public async Task<double> MeasureCpuAsync(TlsCluster cluster, TimeSpan time)
    {
        Usage before = await Usage.ReadAsync(cluster);
        _ = Updates.Take();
        await Task.Delay(time);
        int updates = Updates.Take().Length;
        return ((await Usage.ReadAsync(cluster)).CpuTime - before.CpuTime).TotalMicroseconds / updates;
    }

    public void Dispose() => _connections.ForEach(static connection => connection.Dispose());

    private GrpcConnection[] ConnectToAll(TlsCluster cluster) =>
        [.. Enumerable.Range(0, cluster.Size).Select(member => Connect(cluster, member, TxnPath, CallReplenishBytes))];

    private GrpcConnection Connect(TlsCluster cluster, int member, string path, int replenishBytes)
    {
        GrpcConnection connection = Create(cluster, member, path, replenishBytes);
        cluster.Connect(connection, member);
        return connection;
    }

    private GrpcConnection Create(TlsCluster cluster, int member, string path, int replenishBytes)
    {
        GrpcConnection connection = new(path) { ReplenishBytes = replenishBytes, Reconnect = () => Reconnect(cluster, member, path, replenishBytes) };
        _connections.Add(connection);
        return connection;
    }

    /// <summary>Connects in the background, with the certificate files as they are now. Calls wait for that, as in grpc-go.</summary>
    private GrpcConnection Reconnect(TlsCluster cluster, int member, string path, int replenishBytes)
    {
        GrpcConnection connection = Create(cluster, member, path, replenishBytes);

        // The first call of a connection must have its own method.
        if (path == TxnPath)
            connection.Call(new TxnRequest(), static _ => { });
        _reconnections.Add(Task.Run(() =>
        {
            cluster.Connect(connection, member);
            _reconnected.Enqueue(connection);
        }));
        return connection;
    }

    /// <summary>Makes the calls that are due.</summary>
    /// <returns>The time until the next one.</returns>
    private TimeSpan Step()
    {
        _reconnections.Find(static task => task.IsFaulted)?.GetAwaiter().GetResult();
        if (_beganAt == 0)
            Store();
        else if (!_isStopping)
            return Load(Stopwatch.GetElapsedTime(_beganAt));
        else if (_inFlight == 0 && _missingEvents == 0)
            _connections.ForEach(static connection => connection.IsClosed = true);
        return Beat;
    }

    private void Store()
    {
        for (; _sent < _shape.Objects + _shape.History && _inFlight < Workers; _sent++, _inFlight++)
        {
            int number = _sent < _shape.Objects ? (int)_sent : Random.Shared.Next(_shape.Objects);
            _kinds[number % Kinds].Update(number / Kinds, 0, OnAnswer);
        }

        if (_inFlight > 0)
            return;
        for (int i = 0; i < _watches.Length; i++)
            _kinds[i / _shape.WatchesPerKind].Watch(_watches[i], _revision + 1, OnEvent);
        (_sent, _oldRevision, _beganAt) = (0, _revision, Stopwatch.GetTimestamp());
        _stored.SetResult();
    }

    private TimeSpan Load(TimeSpan now)
    {
        if (!_isListing && now >= (_lists + 1) * _shape.ListInterval)
            List();
        if (!_isCompacting && now >= (_compactions + 1) * _shape.CompactionInterval)
            Compact();
        while (_inFlight < Workers && _missingEvents <= _shape.MissingEventsMax)
        {
            long dueAt = _shape.Rate == 0 ? Stopwatch.GetTimestamp() : _beganAt + _sent * Stopwatch.Frequency / _shape.Rate;
            TimeSpan early = -Stopwatch.GetElapsedTime(dueAt);
            if (early > TimeSpan.Zero)
                return early;
            Update(dueAt);
        }

        return Beat;
    }

    private void Update(long dueAt)
    {
        _sent++;
        _inFlight++;
        _kinds[Random.Shared.Next(Kinds)].Update(Random.Shared.Next(_shape.Objects / Kinds), dueAt, response =>
        {
            Updates.Add(dueAt);
            _missingEvents += response.Succeeded ? _shape.WatchesPerKind : 0;
            OnAnswer(response);
        });
    }

    private void OnAnswer(TxnResponse response)
    {
        _inFlight--;
        _revision = Math.Max(_revision, response.Header.Revision);
        if (response.Succeeded)
            Written.Add(response.Header.Revision);
    }

    private void OnEvent(long dueAt)
    {
        Events.Add(dueAt);
        _missingEvents--;
    }

    private void List()
    {
        long began = Stopwatch.GetTimestamp();
        _isListing = true;
        _kinds[_lists++ % Kinds].List(() =>
        {
            Lists.Add(began);
            _isListing = false;
        });
    }

    private void Compact()
    {
        _compactions++;
        _isCompacting = true;
        _kinds[0].Compact(_oldRevision, () => _isCompacting = false);
        _oldRevision = _revision;
    }
}
