using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace Tenet.Transport.Listening;

/// <summary>An endpoint that Kestrel binds instead of a socket: the connections of a port that use one protocol.</summary>
/// <param name="name">The name in Kestrel's log lines.</param>
/// <param name="connections">The accepted connections.</param>
/// <param name="unbind">Stops the port. It may be called more than once.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PortEndPoint(string name, ChannelReader<ConnectionContext> connections, Func<ValueTask> unbind) : EndPoint
{
    internal ChannelReader<ConnectionContext> Connections { get; } = connections;

    /// <inheritdoc/>
    public override string ToString() => name;

    internal ValueTask UnbindAsync() => unbind();
}
