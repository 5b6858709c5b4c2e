using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.BadDays;

/// <summary>A light load: writes, linearizable reads, and leases with keep-alives. Its pace follows the election timeout.</summary>
internal sealed class DayLoad(World world, Promises promises, SeededRandom random)
{
    private const int FirstPort = 100;

    private static readonly RangeRequest AllKeys = new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), KeysOnly = true };

    private readonly ClientPort[] _ports = [.. world.Members.Select(machine => new ClientPort(world, random.Fork(), FirstPort + machine.Index, Credentials.RootCertificate))];
    private int _keys;

    private TimeSpan Election => world.Plan.Settings.Options.ElectionTimeout;

    /// <summary>A member opens its client port when it is ready.</summary>
    public static bool Listens(SimMember machine) => machine.Member is { Ready.IsCompletedSuccessfully: true };

    public void Begin()
    {
        // Writers and readers do not wait, so a member that hangs keeps nobody from the others.
        Repeat(() => Task.FromResult(world.Load.Start(() => WriteAsync(world.PickForClient(random)))));
        Repeat(() => Task.FromResult(world.Load.Start(() => ReadAsync(world.PickForClient(random)))));
        Repeat(() => HoldLeaseAsync(world.Leader() ?? world.PickForClient(random)));
        Repeat(() => HoldLeaseAsync(world.PickForClient(random)));
    }

    public Task<bool> WriteAsync(SimMember machine, int bytes = 8) => PutAsync(machine, new PutRequest { Key = NextKey(), Value = ByteString.CopyFrom(new byte[bytes]) }, null);

    public async Task<bool> ReadAsync(SimMember machine)
    {
        Promises.Call call = promises.Begin(machine);
        if (await CallAsync<RangeResponse>(machine, AllKeys) is not { } answer)
            return false;
        promises.Read(call, answer);
        return true;
    }

    public Task<byte[]?> SnapshotAsync(SimMember machine) => SnapshotAsync(_ports[machine.Index], machine, 10 * Election);

    /// <returns>What <c>etcdctl snapshot save</c> writes; null if the call fails.</returns>
    public static Task<byte[]?> SnapshotAsync(ClientPort port, SimMember machine, TimeSpan timeout)
    {
        SnapshotRequest request = new();
        List<byte> file = [];
        TaskCompletionSource<byte[]?> saved = new();
        CallHead head = new(CallHead.PathOf(request), null, Pace.Prompt);
        port.Open<SnapshotResponse>(machine, head, request, null, chunk => file.AddRange(chunk.Blob.Span), error => saved.SetResult(error is null ? [.. file] : null))
            .Limit(timeout);
        return saved.Task;
    }

    private void Repeat(Func<Task> work) => world.Load.Start(async () =>
    {
        while (true)
        {
            await world.Delay(Election * random.NextDouble());
            await work();
        }
    });

    private async Task<bool> PutAsync(SimMember machine, PutRequest request, long? leaseEnd)
    {
        Promises.Call call = promises.Begin(machine);
        if (await CallAsync<PutResponse>(machine, request) is not { } answer)
            return false;
        promises.Acknowledged(call, request.Key, answer.Header.Revision, leaseEnd);
        return true;
    }

    /// <summary>Renews at one member until that fails, as a holder does who is cut off together with it.</summary>
    private async Task HoldLeaseAsync(SimMember machine)
    {
        long askedAt = world.Now;
        LeaseGrantRequest grant = new() { TTL = (long)Math.Ceiling(Election.TotalSeconds * random.Next(2, 5)) };
        if (await CallAsync<LeaseGrantResponse>(machine, grant) is not { } lease)
            return;
        PutRequest put = new() { Key = NextKey(Promises.LeasedPrefix), Lease = lease.ID };
        long end = askedAt + lease.TTL * TimeSpan.TicksPerSecond;
        if (!await PutAsync(machine, put, end))
            return;
        _ = world.Load.Start(() => LookBeforeAsync(() => end));
        for (int left = random.Next(60); left > 0; left--)
        {
            await world.Delay(Election / 2 * random.NextDouble());
            Promises.Call call = promises.Begin(machine);
            if (await CallAsync<LeaseKeepAliveResponse>(machine, new LeaseKeepAliveRequest { ID = lease.ID }) is not { TTL: > 0 } renewal)
                return;
            end = call.At + renewal.TTL * TimeSpan.TicksPerSecond;
            promises.Renewed(call, put.Key, end);
        }
    }

    /// <summary>A rival looks for the key just before the last TTL is over.</summary>
    private async Task LookBeforeAsync(Func<long> end)
    {
        long roundTrip = 2 * world.Plan.Network.DelayMax + 10 * TimeSpan.TicksPerMillisecond;
        while (end() - roundTrip - world.Now is > 0 and var left)
            await world.Delay(TimeSpan.FromTicks(left));
        await ReadAsync(world.Leader() ?? world.PickForClient(random));
    }

    private async Task<T?> CallAsync<T>(SimMember machine, IMessage request)
        where T : class, IMessage, new()
    {
        if (!Listens(machine))
            return null;
        var outcome = await _ports[machine.Index].CallAsync<T>(machine, request, 2 * Election + TimeSpan.FromSeconds(1));
        world.Trace.Add(world.Now, TraceKind.Client, machine.Name, outcome.IsRefused ? 1 : 0, 0, outcome.Error?.Message ?? (object?)outcome.Response);
        return outcome.Response;
    }

    private ByteString NextKey(char prefix = 'k') => ByteString.CopyFromUtf8($"{prefix}{++_keys}");
}
