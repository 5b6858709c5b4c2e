using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3lockpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Workload;

/// <summary>A client that takes a lock with a new lease, holds it for a moment, and unlocks it or lets the lease expire.</summary>
internal sealed class Locker(World world, ClientPort port, SeededRandom random)
{
    private const string Name = "mutex";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private readonly Session _session = new(world, port, random, MaxWait);

    public async Task RunAsync()
    {
        for (long lease = (port.Number + 1L) << 32; !world.Load.IsStopping; lease++)
        {
            await world.Delay(random.NextDouble() * TimeSpan.FromSeconds(3));
            _session.Target = world.PickForClient(random);
            if (await _session.CallAsync<LeaseGrantResponse>(new LeaseGrantRequest { ID = lease, TTL = random.Next(2, 6) }) is not null)
                await HoldAsync(_session.Target, lease);
        }
    }

    private async Task HoldAsync(SimMember target, long lease)
    {
        // The member writes for the client: it may create the key once, and delete it once.
        var key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"{Name}/{lease:x}"));
        world.History.Invoke(new PutRequest { Key = key, Lease = lease }, port.Number, target.MemberId, 0, world.Time);
        world.History.Invoke(new DeleteRangeRequest { Key = key }, port.Number, target.MemberId, 0, world.Time);
        Outcome<LockResponse> locked = await port.CallAsync<LockResponse>(target, new LockRequest { Name = ByteString.CopyFromUtf8(Name), Lease = lease }, MaxWait);
        world.Trace.Add(world.Now, TraceKind.Client, "l", port.Number, locked.Response?.Header.Revision ?? 0, locked.Error?.Message ?? "holds the lock");
        if (locked.IsRefused)
            return;
        long revision = locked.Response.Header.Revision;
        world.History.Locks.Add(new LockGrant(Name, key.ToStringUtf8(), revision));
        world.Calls.Add(CallEvent.Locks);
        world.Calls.Add(CallEvent.LocksAfterWaiting, world.Checker?.Reference.Keys.Find(key, revision)?.CreateRevision < revision);
        await world.Delay(random.NextDouble() * TimeSpan.FromSeconds(1));
        if (random.Chance(0.9))
            await port.CallAsync<UnlockResponse>(world.PickForClient(random), new UnlockRequest { Key = locked.Response.Key }, MaxWait);
    }
}
