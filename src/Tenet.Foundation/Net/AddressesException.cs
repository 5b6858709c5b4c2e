using System.Net;
using System.Net.Sockets;

namespace Tenet.Foundation.Net;

/// <summary>No address of a host accepted a connection. Code and message are those of the first failure.</summary>
/// <param name="endPoint">The address that failed first.</param>
/// <param name="failure">Its failure.</param>
/// <param name="allRefused">True if all usable addresses refused the connection.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AddressesException(IPEndPoint endPoint, SocketException failure, bool allRefused) : SocketException((int)failure.SocketErrorCode, failure.Message)
{
    /// <summary>The address that failed first.</summary>
    public IPEndPoint EndPoint => endPoint;

    /// <summary>True if all usable addresses refused the connection: no process listens there.</summary>
    public bool AllRefused => allRefused;
}
