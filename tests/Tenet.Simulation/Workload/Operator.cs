using Google.Protobuf;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Workload;

/// <summary>Somebody with etcdctl: asks members for things and accepts whatever comes of it.</summary>
internal sealed class Operator(World world, ClientPort port)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>Asks and does not wait.</summary>
    public void Do<T>(SimMember member, IMessage request)
        where T : class, IMessage, new() =>
        world.Clients.Within(() => _ = AskAsync<T>(member, request));

    /// <summary>Asks; to be awaited by clients' code.</summary>
    /// <returns>The answer; null if there was none or a refusal.</returns>
    public async Task<T?> AskAsync<T>(SimMember member, IMessage request)
        where T : class, IMessage, new()
    {
        Outcome<T> outcome = await port.CallAsync<T>(member, request, MaxWait);
        world.Trace.Add(world.Now, TraceKind.Client, "op", member.Index, outcome.IsRefused ? 1 : 0, outcome.Error?.Message ?? (object?)outcome.Response);
        return outcome.Response;
    }
}
