using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Tenet.Transport.InProcess;

/// <summary>
/// An in-process network: hosts with addresses, listeners and connections, without sockets. They use the same protocols as on a real
/// network. The network can be partitioned, and hosts can be unplugged.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InProcessNetwork
{
    private readonly Lock _gate = new();
    private readonly Dictionary<IPEndPoint, InProcessListener> _listeners = [];
    private readonly HashSet<InProcessConnection> _connections = [];
    private Dictionary<IPAddress, int> _sides = [];
    private int _lastPort;

    /// <summary>Adds a host. Unplug a former host with the same address first.</summary>
    public InProcessHost AddHost(IPAddress address) => new(this, address);

    /// <summary>
    /// Partitions the network. Hosts reach only hosts of their own group; a host that is in no group reaches all. Connections between
    /// groups are reset, and new ones fail.
    /// </summary>
    public void Partition(IReadOnlyList<IReadOnlyCollection<IPAddress>> sides)
    {
        Dictionary<IPAddress, int> next = [];
        for (int side = 0; side < sides.Count; side++)
        {
            foreach (IPAddress host in sides[side])
                next[host] = side;
        }

        lock (_gate)
            _sides = next;
        Reset(connection => !Reaches(next, connection.From.Address, connection.To.Address));
    }

    /// <summary>Ends the partition.</summary>
    public void Heal() => Partition([]);

    internal IConnectionListener Listen(InProcessHost host, IPEndPoint at)
    {
        lock (_gate)
        {
            if (host.IsUnplugged)
                throw new SocketException((int)SocketError.NetworkDown);
            if (at.Port == 0)
                at = new IPEndPoint(at.Address, NextPort());
            InProcessListener listener = new(at, gone => Forget(gone));
            return _listeners.TryAdd(at, listener) ? listener : throw new AddressInUseException($"{at} is in use");
        }
    }

    internal Stream Connect(InProcessHost host, IPEndPoint to)
    {
        InProcessConnection connection;
        lock (_gate)
        {
            if (host.IsUnplugged)
                throw new SocketException((int)SocketError.NetworkDown);
            if (!Reaches(_sides, host.Address, to.Address))
                throw new SocketException((int)SocketError.HostUnreachable);
            if (!_listeners.TryGetValue(to, out InProcessListener? listener))
                throw new SocketException((int)SocketError.ConnectionRefused);
            connection = new InProcessConnection(host, new IPEndPoint(host.Address, NextPort()), to, Forget);
            if (!listener.TryOffer(connection))
                throw new SocketException((int)SocketError.ConnectionRefused);
            _connections.Add(connection);
        }

        return connection.Client;
    }

    /// <summary>Removes a host with its listeners and resets its connections.</summary>
    internal void Unplug(InProcessHost host)
    {
        lock (_gate)
        {
            foreach ((IPEndPoint at, _) in _listeners.Where(listener => listener.Key.Address.Equals(host.Address)).ToArray())
                _listeners.Remove(at);
        }

        Reset(connection => connection.Host == host || connection.To.Address.Equals(host.Address));
    }

    private void Reset(Func<InProcessConnection, bool> which)
    {
        InProcessConnection[] reset;
        lock (_gate)
            reset = [.. _connections.Where(which)];
        foreach (InProcessConnection connection in reset)
            connection.Reset();
    }

    private void Forget(InProcessConnection connection)
    {
        lock (_gate)
            _connections.Remove(connection);
    }

    /// <summary>Removes a closed listener, unless a later one has its address already.</summary>
    private void Forget(InProcessListener listener)
    {
        lock (_gate)
        {
            if (_listeners.GetValueOrDefault(listener.At) == listener)
                _listeners.Remove(listener.At);
        }
    }

    private static bool Reaches(Dictionary<IPAddress, int> sides, IPAddress from, IPAddress to) =>
        !sides.TryGetValue(from, out int left) || !sides.TryGetValue(to, out int right) || left == right;

    /// <summary>Gets the next port of the range from which a system chooses ports.</summary>
    private int NextPort() => 32768 + _lastPort++ % 28232;
}
