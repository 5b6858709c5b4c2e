using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Transport.InProcess;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Peer;

/// <summary>Options of a <see cref="PeerTransport"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerTransportOptions
{
    /// <summary>The member's clock, for timers and for the timestamps of <see cref="PeerTransport.ConnectedSince"/>.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Receives log lines.</summary>
    public ILog Log { get; init; } = NoLog.Instance;

    /// <summary>Receives the etcd_network_* families of peers.</summary>
    public MetricRegistry Metrics { get; init; } = new();

    /// <summary>The time limit for opening a connection. etcd uses one second plus an election timeout.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Does TLS handshakes with peers whose URLs use it. Null trusts the system's certificates and presents none.</summary>
    public TlsClient? Tls { get; init; }

    /// <summary>The in-process network for listening and connecting; null for the machine's.</summary>
    public InProcessHost? Host { get; init; }

    /// <summary>The local address for connections to other members; null lets the system choose.</summary>
    public IPAddress? LocalAddress { get; init; }

    /// <summary>The socket options of the peer listeners.</summary>
    public SocketReuse SocketReuse { get; init; } = SocketReuse.None;

    /// <summary>The time without incoming data after which the connection of a stream or request is closed.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time without progress in sending after which the connection of a stream is closed.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The bytes of Raft messages that all requests may hold together. Messages on streams do not count.</summary>
    internal Func<long> PostedBytesMax { get; init; } = static () => long.MaxValue;
}
