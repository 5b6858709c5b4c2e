using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Tenet.Transport.InProcess;

/// <summary>A host of an <see cref="InProcessNetwork"/>. It can listen and connect until it is unplugged, which is final.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InProcessHost : IConnectionListenerFactory
{
    private readonly InProcessNetwork _network;
    private int _unplugged;

    internal InProcessHost(InProcessNetwork network, IPAddress address)
    {
        _network = network;
        Address = address;
    }

    /// <summary>The address.</summary>
    public IPAddress Address { get; }

    internal bool IsUnplugged => Volatile.Read(ref _unplugged) == 1;

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(_network.Listen(this, (IPEndPoint)endpoint));

    /// <summary>Opens a connection to a listener. Disposing the stream closes the connection.</summary>
    /// <param name="address">The address of the other host.</param>
    /// <param name="port">The port of the listener.</param>
    /// <exception cref="SocketException">There is no listener, or the network is partitioned between the hosts.</exception>
    public Stream Connect(string address, int port) =>
        IPAddress.TryParse(address, out IPAddress? host)
            ? _network.Connect(this, new IPEndPoint(host, port))
            : throw new SocketException((int)SocketError.HostNotFound);

    /// <summary>Disconnects the host from its network at once, as a power failure does: data that was not sent is lost.</summary>
    public void Unplug()
    {
        // Only once: the next host with this address must not be affected.
        if (Interlocked.Exchange(ref _unplugged, 1) == 0)
            _network.Unplug(this);
    }
}
