using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Tenet.Bench.Cluster;

/// <summary>Stands in front of a member's peer port, and delays each byte in both directions. Bytes do not wait for the delay of earlier ones.</summary>
/// <remarks>It uses threads and blocking sockets, because the thread pool would add as much as a short delay has.</remarks>
internal sealed class DelayedLink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Next());
    private readonly int _target;
    private readonly long _delay;

    public DelayedLink(int target, TimeSpan delay)
    {
        (_target, _delay) = (target, Sleep.TimestampsOf(delay));
        _listener.Start();
        Start(Accept);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public string Url => BenchServer.Url(Port);

    /// <summary>Open connections end with the members.</summary>
    public void Dispose() => _listener.Dispose();

    /// <summary>Runs work until it ends or a socket closes, and then closes all of these.</summary>
    private static void Start(Action work, params IDisposable[] owned) => new Thread(() =>
    {
        try
        {
            work();
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // A member has ended.
        }

        Array.ForEach(owned, static each => each.Dispose());
    })
    { IsBackground = true }.Start();

    private void Accept()
    {
        while (true)
        {
            Socket near = _listener.AcceptSocket();
            Start(() => Relay(near), near);
        }
    }

    private void Relay(Socket near)
    {
        using Socket far = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        near.NoDelay = true;
        far.Connect(IPAddress.Loopback, _target);
        Start(() => Carry(far, near), near, far);
        Carry(near, far);
    }

    private void Carry(Socket from, Socket to)
    {
        BlockingCollection<(long DueAt, byte[] Bytes)> underWay = new(1_000);
        Start(() => Read(from, underWay));
        foreach ((long dueAt, byte[] bytes) in underWay.GetConsumingEnumerable())
        {
            Sleep.Until(dueAt);
            to.Send(bytes);
        }
    }

    private void Read(Socket from, BlockingCollection<(long, byte[])> underWay)
    {
        byte[] buffer = new byte[64 << 10];
        try
        {
            while (from.Receive(buffer) is > 0 and var count)
                underWay.Add((Stopwatch.GetTimestamp() + _delay, buffer[..count]));
        }
        finally
        {
            underWay.CompleteAdding();
        }
    }
}
