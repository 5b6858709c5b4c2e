using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;

namespace Tenet.Rpc.Calls;

/// <summary>The objects that all calls of a server share.</summary>
/// <param name="Handlers">The method table by path.</param>
/// <param name="Limits">The size limits.</param>
/// <param name="Metrics">The byte counters.</param>
/// <param name="Usage">What calls are charged to.</param>
/// <param name="Log">Receives failures.</param>
/// <param name="Stopping">Fires when the server starts to stop.</param>
internal sealed record CallServices(
    CallHandlers Handlers,
    CallLimits Limits,
    RpcMetrics Metrics,
    UsageLedger Usage,
    ILog Log,
    CancellationToken Stopping);
