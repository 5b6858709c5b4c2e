using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>
/// A client that only reads, at one member after the other, until the faults end. Other clients wait for a write just when their member has lost its
/// majority, and so they seldom read there.
/// </summary>
internal sealed class Reader(World world, ClientPort port, SeededRandom random)
{
    private readonly Session _session = new(world, port, random, TimeSpan.FromSeconds(0.3));

    public async Task RunAsync()
    {
        ByteString key = ByteString.CopyFromUtf8("k0");
        for (int reads = 0; !world.FaultMix.IsOver && !world.Load.IsStopping; reads++)
        {
            await world.Delay(random.NextDouble() * TimeSpan.FromMilliseconds(100 * world.Plan.Thinning));
            _session.Target = world.PickForClient(random);
            if (reads % 4 < 3)
                await _session.CallAsync<RangeResponse>(new RangeRequest { Key = key });
            else
                await _session.CallAsync<TxnResponse>(new TxnRequest { Compare = { new Compare { Key = key, Result = Compare.Types.CompareResult.Greater, Version = 1 } } });
        }
    }
}
