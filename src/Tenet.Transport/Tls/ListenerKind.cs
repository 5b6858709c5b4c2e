namespace Tenet.Transport.Tls;

/// <summary>The kind of callers of a listener.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ListenerKind
{
    /// <summary>Clients, with HTTP/2 or HTTP/1.1.</summary>
    Clients,

    /// <summary>Metrics readers. Same as clients, but a certificate must belong to the address that it is used from.</summary>
    Metrics,

    /// <summary>Other members, with HTTP/1.1 only. A certificate must belong to the address that it is used from.</summary>
    Peers,
}
