using System.Collections.Concurrent;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3lockpb;
using Tenet.Simulation.Checking;

namespace Tenet.Soak.Load;

/// <summary>A client that gets a lease, writes a key or takes the lock with it, and renews it for a while. Then it revokes the lease, or lets it expire.</summary>
internal sealed class LeaseClient(Calls calls, Leases leases, ICallInvoker client, SeededRandom random)
{
    private const string LockName = "/soak/lock";

    public async Task RunAsync(CancellationToken stop)
    {
        while (await Pause.ForAsync(TimeSpan.FromSeconds(2 * random.NextDouble()), stop))
        {
            LeaseGrantRequest grant = new() { ID = leases.NextId(), TTL = random.Next(3, 10) };
            LeaseLife life = new(grant.ID, grant.TTL, 1, RunLog.Now);
            if (await calls.MakeAsync(client, LeaseMethods.LeaseGrant, grant) is null)
                continue;
            leases.Add(life);
            if (!await (random.Chance(0.5) ? LockAsync(life.Id) : PutAsync(life.Id)))
                continue;
            for (int renewals = random.Next(6); renewals > 0 && await Pause.ForAsync(TimeSpan.FromSeconds(1), stop); renewals--)
                await RenewAsync(life.Id);
            if (random.Chance(0.7))
                await calls.MakeAsync(client, LeaseMethods.LeaseRevoke, new LeaseRevokeRequest { ID = life.Id });
        }
    }

    private async Task<bool> PutAsync(long lease) =>
        await calls.MakeAsync(client, KvMethods.Put, new PutRequest { Key = Keys.Of($"leased/{lease:x}"), Value = Keys.NewValue(), Lease = lease }) is not null;

    private async Task<bool> LockAsync(long lease)
    {
        // The member writes for the client: it may create the key once, and delete it once.
        string key = $"{LockName}/{lease:x}";
        calls.Invoke(new PutRequest { Key = ByteString.CopyFromUtf8(key), Lease = lease });
        calls.Invoke(new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) });
        leases.MayLoseKey(lease);
        try
        {
            LockResponse locked = await client.UnaryAsync(LockMethods.Lock, new LockRequest { Name = ByteString.CopyFromUtf8(LockName), Lease = lease }, Calls.Limit);
            calls.Update(() => calls.History.Locks.Add(new LockGrant(LockName, key, locked.Header.Revision)));
            return true;
        }
        catch (CallException failure)
        {
            calls.Count(failure);
            return false;
        }
    }

    private async Task RenewAsync(long lease)
    {
        LeaseKeepAliveRequest request = new() { ID = lease };
        LeaseKeepAliveResponse? response = await calls.RecordAsync(request, async () =>
        {
            await using IDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream = client.Duplex(LeaseMethods.LeaseKeepAlive, Calls.Limit);
            await stream.WriteAsync(request);
            return await stream.ReadAsync() ?? throw new CallException(StatusCode.Unavailable, "the stream has ended");
        });
        if (response is { TTL: 0 })
            leases.Ended(lease);
    }
}

/// <summary>The lives of leases as clients see them: from the call that asks for one, until its key is deleted or a renewal is denied.</summary>
internal sealed class Leases
{
    private readonly ConcurrentDictionary<long, LeaseLife> _lives = new();
    private readonly ConcurrentDictionary<long, bool> _withKey = new();
    private readonly ConcurrentDictionary<long, bool> _ofLocks = new();
    private long _lastId = 1L << 32;

    /// <summary>Those whose end a watcher can see.</summary>
    public IEnumerable<LeaseLife> Observed => _lives.Values.Where(life => _withKey.ContainsKey(life.Id) && !_ofLocks.ContainsKey(life.Id));

    public long NextId() => Interlocked.Increment(ref _lastId);

    public void Add(LeaseLife life) => _lives[life.Id] = life;

    public void GotKey(long id) => _withKey[id] = true;

    /// <summary>A member deletes the key of a lock whose caller has given up. That says nothing about the lease.</summary>
    public void MayLoseKey(long id) => _ofLocks[id] = true;

    public void LostKey(long id, long revision)
    {
        _lives[id].EndedRevision = revision;
        Ended(id);
    }

    public void Ended(long id)
    {
        LeaseLife life = _lives[id];
        lock (life)
        {
            if (life.EndedIndex == 0)
                (life.EndedIndex, life.EndedAt) = (2, RunLog.Now);
        }
    }
}
