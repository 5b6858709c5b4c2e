namespace Tenet.Transport.Tls;

/// <summary>The former name of <see cref="ListenerKind"/>.</summary>
[Obsolete("Use ListenerKind.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum TlsDoor
{
    /// <inheritdoc cref="ListenerKind.Clients"/>
    Clients = ListenerKind.Clients,

    /// <inheritdoc cref="ListenerKind.Metrics"/>
    Metrics = ListenerKind.Metrics,

    /// <inheritdoc cref="ListenerKind.Peers"/>
    Peers = ListenerKind.Peers,
}
