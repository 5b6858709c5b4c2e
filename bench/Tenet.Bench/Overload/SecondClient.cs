using System.Diagnostics;
using Google.Protobuf;
using Tenet.Bench.Cluster;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Overload;

/// <summary>The client that a load must not hurt. On a connection of its own it puts, gets and renews a lease, and none of the three waits for another.</summary>
internal sealed class SecondClient(int port) : IDisposable
{
    private const int TtlSeconds = 5;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly ByteString Key = ByteString.CopyFromUtf8("second");

    private readonly MemberCalls _calls = new(port);
    private long _lease;
    private bool _denied;

    public TimeSpan Slowest { get; private set; }

    /// <summary>Calls that were refused or given up.</summary>
    public int Failures { get; private set; }

    /// <summary>Whether the lease was lost; null if the member does not tell.</summary>
    public bool? LostLease { get; private set; }

    public void Dispose() => _calls.Dispose();

    /// <summary>Takes the lease, and makes each call once so that the driver's own start is not measured.</summary>
    public async Task PrepareAsync()
    {
        LeaseGrantResponse? granted = await _calls.CallAsync(LeaseStorm.Grant, new LeaseGrantRequest { TTL = TtlSeconds }, LeaseGrantResponse.Parser, CallTimeout);
        _lease = granted?.ID ?? 0;
        if (granted is null || !await PutAsync() || !await GetAsync() || !await RenewAsync())
            throw new InvalidOperationException("the second client fails without a load");
    }

    /// <summary>Calls until it is told to stop, and waits for the calls that are under way.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        (TimeSpan Slowest, int Failures)[] results = await Task.WhenAll(RepeatAsync(PutAsync, stop), RepeatAsync(GetAsync, stop), RepeatAsync(RenewAsync, stop));
        Slowest = results.Max(static result => result.Slowest);
        Failures = results.Sum(static result => result.Failures);
        LostLease = _denied || await RenewAsync() ? _denied : null;
    }

    private static async Task<(TimeSpan Slowest, int Failures)> RepeatAsync(Func<Task<bool>> call, CancellationToken stop)
    {
        TimeSpan slowest = TimeSpan.Zero;
        int failures = 0;
        using PeriodicTimer timer = new(Interval);
        while (!stop.IsCancellationRequested)
        {
            long began = Stopwatch.GetTimestamp();
            failures += await call() ? 0 : 1;
            TimeSpan took = Stopwatch.GetElapsedTime(began);
            slowest = took > slowest ? took : slowest;
            await timer.WaitForNextTickAsync(CancellationToken.None);
        }

        return (slowest, failures);
    }

    private Task<bool> PutAsync() => _calls.TryPutAsync(Key.ToStringUtf8(), CallTimeout, "value");

    private async Task<bool> GetAsync() => await _calls.CallAsync(Requests.Range, new RangeRequest { Key = Key }, RangeResponse.Parser, CallTimeout) is { Count: 1 };

    private async Task<bool> RenewAsync()
    {
        LeaseKeepAliveRequest request = new() { ID = _lease };
        LeaseKeepAliveResponse? renewed = await _calls.CallAsync("/etcdserverpb.Lease/LeaseKeepAlive", request, LeaseKeepAliveResponse.Parser, CallTimeout);
        _denied |= renewed is { TTL: <= 0 };
        return renewed is not null;
    }
}
