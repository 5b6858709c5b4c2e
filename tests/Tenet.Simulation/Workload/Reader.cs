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
        while (!world.FaultMix.IsOver && !world.Load.IsStopping)
        {
            await world.Delay(random.NextDouble() * TimeSpan.FromMilliseconds(100 * world.Plan.Thinning));
            _session.Target = world.PickForClient(random);
            await _session.CallAsync<RangeResponse>(new RangeRequest { Key = ByteString.CopyFromUtf8("k0") });
        }
    }
}
