namespace Tenet.Transport.Listening;

/// <summary>The socket options of listeners (etcd's socket options).</summary>
/// <param name="Port">True to allow several sockets to listen on one port (SO_REUSEPORT).</param>
/// <param name="Address">True to allow binding an address while its old connections are in TIME_WAIT (SO_REUSEADDR).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SocketReuse(bool Port, bool Address)
{
    /// <summary>The system's defaults.</summary>
    public static SocketReuse None { get; } = new(false, false);
}
