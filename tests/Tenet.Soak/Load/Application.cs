using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Soak.Machines;

namespace Tenet.Soak.Load;

/// <summary>All clients of a soak. Each is a <see cref="TenetClient"/> with the files of <c>tenetctl user issue</c>, and lives as long as the run.</summary>
internal sealed class Application : IAsyncDisposable
{
    /// <summary>36 MB that never change. From 32 MiB on, a database has a checkpoint.</summary>
    private const int BallastKeys = 2400;

    private readonly Site _site;
    private readonly SeededRandom _random;
    private readonly List<TenetClient> _clients = [];
    private readonly List<Task> _workers = [];
    private readonly CancellationTokenSource _stopWorkers = new();
    private readonly CancellationTokenSource _stopRecorder = new();
    private readonly Task _recording;

    public Application(Site site, SeededRandom random)
    {
        (_site, _random) = (site, random);
        Client = Connect("app");
        Recorder = new Recorder(Calls, Leases, Connect("recorder"));
        _recording = Task.Run(() => Recorder.RunAsync(_stopRecorder.Token));
    }

    public Calls Calls { get; } = new();

    public Leases Leases { get; } = new();

    public Recorder Recorder { get; }

    /// <summary>For calls outside the steady load.</summary>
    public ClientInvoker Client { get; }

    public static RangeRequest Ballast => new() { Key = Keys.Of("ballast/"), RangeEnd = Keys.Of("ballast0") };

    public async Task StartAsync()
    {
        foreach (int[] numbers in Enumerable.Range(0, BallastKeys).Chunk(40))
        {
            IEnumerable<RequestOp> puts = numbers.Select(number => new RequestOp { RequestPut = new() { Key = Keys.Of($"ballast/{number}"), Value = Keys.LargeValue(_random) } });
            await Calls.MakeAsync(Client, KvMethods.Txn, new TxnRequest { Success = { puts } });
        }

        Add(4, (client, random) => new KeyClient(Calls, client, random).RunAsync);
        Add(3, (client, random) => new LeaseClient(Calls, Leases, client, random).RunAsync);
        Add(3, (client, random) => new Watcher(Calls, Recorder, client, random).RunAsync);
    }

    /// <summary>Waits until more writes are acknowledged.</summary>
    public async Task GoesOnAsync(string when, CancellationToken stop)
    {
        long wanted = Calls.AcknowledgedWrites + 50;
        TimeSpan deadline = RunLog.Now + TimeSpan.FromMinutes(1);
        while (Calls.AcknowledgedWrites < wanted)
        {
            // A client ends early only when it has found a violation.
            await Task.WhenAll(_workers.Append(_recording).Where(static work => work.IsCompleted));
            _site.RequireNoExit();
            SoakFailedException.ThrowUnless(RunLog.Now < deadline, $"writes have stood still for a minute {when}");
            await Task.Delay(100, stop);
        }
    }

    /// <summary>Stops the clients, and returns when every lease has ended and the model has every revision.</summary>
    public async Task StopAsync()
    {
        await _stopWorkers.CancelAsync();
        await Task.WhenAll(_workers);
        await Eventually.TrueAsync("every lease has ended", async _ => (await _site.First.CtlAsync("lease", "list")).StartsWith("found 0 ", StringComparison.Ordinal));
        long last = (await Client.UnaryAsync(KvMethods.Range, new RangeRequest { Key = Keys.Of("none") }, Calls.Limit)).Header.Revision;
        await Eventually.TrueAsync($"the recorder has revision {last}", () => _recording.IsCompleted || Recorder.Revision >= last);
        await _stopRecorder.CancelAsync();
        await _recording;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopWorkers.CancelAsync();
        await _stopRecorder.CancelAsync();
        foreach (TenetClient client in _clients)
            await client.DisposeAsync();
    }

    private void Add(int count, Func<ICallInvoker, SeededRandom, Func<CancellationToken, Task>> make)
    {
        for (int i = 0; i < count; i++)
        {
            Func<CancellationToken, Task> work = make(Connect("app"), _random.Fork());
            _workers.Add(Task.Run(() => work(_stopWorkers.Token)));
        }
    }

    private ClientInvoker Connect(string user)
    {
        TenetClient client = new(new TenetClientOptions { ConnectionFile = _site.ConnectionFileOf(user) });
        _clients.Add(client);
        return client.Invoker;
    }
}
