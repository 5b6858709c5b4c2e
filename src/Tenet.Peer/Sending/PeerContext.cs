using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server.Peers;

namespace Tenet.Peer.Sending;

/// <summary>Objects that all parts of a transport share.</summary>
/// <param name="Local">The local member.</param>
/// <param name="Options">The options of the transport.</param>
/// <param name="Metrics">Its metrics.</param>
/// <param name="Streams">The HTTP client for streams.</param>
/// <param name="Requests">The HTTP client for requests.</param>
internal sealed record PeerContext(
    IPeerService Local, PeerTransportOptions Options, PeerMetrics Metrics, HttpMessageInvoker Streams, HttpMessageInvoker Requests)
{
    public ILog Log => Options.Log;

    public TimeProvider Clock => Options.Clock;

    public string LocalHexId { get; } = HexId.Text(Local.MemberId);
}
