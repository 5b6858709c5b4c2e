using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>
/// One client: call after call, at its member as long as that answers, else at another. Values are unique in the world, so that every read says
/// which write it saw.
/// </summary>
internal sealed class Client(World world, ClientPort port, SeededRandom random, bool usesIds = false)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private readonly List<long> _leases = [];
    private readonly Session _session = new(world, port, random, MaxWait, usesIds);
    private int _values;
    private int _granted;

    public async Task RunAsync()
    {
        while (!world.Load.IsStopping)
        {
            await world.Delay(random.NextDouble() * random.NextDouble() * 2 * world.Plan.Thinning * world.Plan.ClientPause);
            if (world.Now >= world.Load.RestsUntil)
                await ActAsync();
        }
    }

    /// <summary>Writes a key at this very member.</summary>
    /// <returns>Whether the member confirmed it.</returns>
    public async Task<bool> WriteThroughAsync(SimMember member, PutRequest? request = null)
    {
        _session.Target = member;
        return await (request is null ? PutAsync() : PutAsync(request)) is not null;
    }

    /// <summary>Reads and writes at this member only, whatever it answers, until <see cref="ClientLoad.WitnessedUntil"/>.</summary>
    public async Task StayAsync(SimMember member)
    {
        while (world.Now < world.Load.WitnessedUntil && !world.Load.IsStopping)
        {
            _session.Target = member;
            await world.Delay(random.NextDouble() * TimeSpan.FromMilliseconds(5 * world.Plan.Thinning));
            if (random.Chance(0.5))
                await PutAsync();
            else
                await GetAsync(serializable: false);
        }
    }

    private async Task ActAsync()
    {
        switch (random.Next(100))
        {
            case < 40:
                await PutAsync();
                break;
            case < 65:
                await GetAsync(serializable: random.Chance(0.2));
                break;
            case < 72:
                await _session.CallAsync<DeleteRangeResponse>(new DeleteRangeRequest { Key = Key(), PrevKv = random.Chance(0.3) });
                break;
            case < 85:
                await _session.CallAsync<TxnResponse>(Transaction());
                break;
            case < 95:
                await LeaseAsync();
                break;
            case < 97:
                await CompactAsync();
                break;
            default:
                _session.Target = world.PickForClient(random);
                break;
        }
    }

    private Task<PutResponse?> PutAsync()
    {
        PutRequest request = new() { Key = Key(), Value = Value(), PrevKv = random.Chance(0.3) };
        if (_leases.Count > 0 && request.Key != Administrator.ContestedKey && random.Chance(0.2))
            request.Lease = _leases[random.Next(_leases.Count)];
        return PutAsync(request);
    }

    private Task<PutResponse?> PutAsync(PutRequest request) => _session.CallAsync<PutResponse>(request);

    private Task<RangeResponse?> GetAsync(bool serializable)
    {
        RangeRequest request = new() { Key = Key(), Serializable = serializable };
        if (random.Chance(0.3))
        {
            request.Key = ByteString.CopyFromUtf8("k");
            request.RangeEnd = ByteString.CopyFromUtf8("l");
            request.Limit = random.Chance(0.3) ? random.Next(1, 4) : 0;
        }

        return _session.CallAsync<RangeResponse>(request);
    }

    private TxnRequest Transaction()
    {
        ByteString key = Key();
        Compare compare = new() { Key = key };
        switch (random.Next(3))
        {
            case 0:
                compare.Target = Compare.Types.CompareTarget.Version;
                compare.Result = Compare.Types.CompareResult.Equal;
                compare.Version = random.Next(3);
                break;
            case 1:
                compare.Target = Compare.Types.CompareTarget.Mod;
                compare.Result = Compare.Types.CompareResult.Less;
                compare.ModRevision = random.Next(1, 2000);
                break;
            default:
                compare.Target = Compare.Types.CompareTarget.Create;
                compare.Result = Compare.Types.CompareResult.Greater;
                compare.CreateRevision = random.Next(2000);
                break;
        }

        TxnRequest request = new() { Compare = { compare } };
        request.Success.Add(PutOf(key));
        ByteString other = Key();
        if (other != key)
            request.Success.Add(random.Chance(0.3) ? DeleteOf(other) : PutOf(other));
        request.Failure.Add(GetOf(key));
        if (other != key)
            request.Failure.Add(random.Chance(0.5) ? GetOf(other) : PutOf(other));
        return request;
    }

    private async Task LeaseAsync()
    {
        int what = random.Next(4);
        if (_leases.Count == 0 || (what == 0 && _leases.Count < 4))
        {
            LeaseGrantResponse? granted = await _session.CallAsync<LeaseGrantResponse>(new LeaseGrantRequest { TTL = random.Next(2, 8), ID = (port.Number + 1) * 1000 + ++_granted });
            if (granted is not null)
                _leases.Add(granted.ID);
            return;
        }

        int index = random.Next(_leases.Count);
        if (what > 1)
        {
            await _session.CallAsync<LeaseKeepAliveResponse>(new LeaseKeepAliveRequest { ID = _leases[index] });
            return;
        }

        await _session.CallAsync<LeaseRevokeResponse>(new LeaseRevokeRequest { ID = _leases[index] });
        _leases.RemoveAt(index);
    }

    private Task CompactAsync()
    {
        long revision = world.HighestRevision - random.Next(100);
        if (revision < 1 || !world.Plan.ClientsCompact)
            return Task.CompletedTask;
        return _session.CallAsync<CompactionResponse>(new CompactionRequest { Revision = revision, Physical = random.Chance(0.5) });
    }

    private ByteString Key() => world.Plan.Calls.HasUsers && random.Chance(0.1)
        ? Administrator.ContestedKey
        : ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"k{random.Next(world.Plan.Keys)}"));

    private ByteString Value() => ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"{port.Number}-{_values++}"));

    private RequestOp PutOf(ByteString key) => new() { RequestPut = new PutRequest { Key = key, Value = Value() } };

    private static RequestOp GetOf(ByteString key) => new() { RequestRange = new RangeRequest { Key = key } };

    private static RequestOp DeleteOf(ByteString key) => new() { RequestDeleteRange = new DeleteRangeRequest { Key = key } };
}
