using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>A client without credentials. While authentication is on, it must get nothing and change nothing.</summary>
internal sealed class Stranger(World world, ClientPort port, SeededRandom random)
{
    private readonly Session _session = new(world, port, random, TimeSpan.FromSeconds(3));

    public async Task RunAsync()
    {
        var key = ByteString.CopyFromUtf8("k0");
        while (!world.Load.IsStopping)
        {
            await world.Delay(random.NextDouble() * TimeSpan.FromSeconds(3));
            _session.Target = world.PickForClient(random);
            if (random.Chance(0.3))
                await _session.CallAsync<DeleteRangeResponse>(new DeleteRangeRequest { Key = key });
            else
                await _session.CallAsync<RangeResponse>(new RangeRequest { Key = key, Serializable = random.Chance(0.5) });
        }
    }
}
