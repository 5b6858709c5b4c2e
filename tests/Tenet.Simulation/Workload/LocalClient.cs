using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>A client that knows only one machine, and tries whether that serves. Its calls change nothing, so no limit refuses them and no history needs them.</summary>
internal sealed class LocalClient(SimMember machine, ClientPort port)
{
    private const long AbsentLease = 1;

    /// <summary>A range, because the admission counts a single key as deleted without looking for it.</summary>
    private static readonly DeleteRangeRequest NoKeys = new() { Key = ByteString.CopyFromUtf8("absent"), RangeEnd = ByteString.CopyFromUtf8("absenu") };

    public SimMember Machine => machine;

    /// <summary>Sends an entry through the log.</summary>
    /// <returns>Null if the member has applied it.</returns>
    public async Task<EtcdError?> WriteAsync(TimeSpan timeout) => (await port.CallAsync<DeleteRangeResponse>(machine, NoKeys, timeout)).Error;

    /// <summary>True if a write is applied, and the leader answers a renewal.</summary>
    public async Task<bool> IsServedAsync(TimeSpan timeout) => await WriteAsync(timeout) is null
        && !(await port.CallAsync<LeaseKeepAliveResponse>(machine, new LeaseKeepAliveRequest { ID = AbsentLease }, timeout)).IsRefused;
}
