using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Tenet.Bench.Cluster;

/// <summary>Stands in front of a member's peer port, and delays each byte in both directions. Bytes do not wait for the delay of earlier ones.</summary>
internal sealed class DelayedLink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Next());
    private readonly int _target;
    private readonly TimeSpan _delay;

    public DelayedLink(int target, TimeSpan delay)
    {
        (_target, _delay) = (target, delay);
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    /// <summary>Open connections end with the members.</summary>
    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task RelayAsync(TcpClient accepted)
    {
        using TcpClient near = accepted;
        using TcpClient far = new() { NoDelay = true };
        near.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, _target);
        await Task.WhenAny(CarryAsync(near.GetStream(), far.GetStream()), CarryAsync(far.GetStream(), near.GetStream()));
    }

    private async Task CarryAsync(NetworkStream from, NetworkStream to)
    {
        Channel<(long At, byte[] Bytes)> underWay = Channel.CreateBounded<(long, byte[])>(1_000);
        _ = ReadAsync(from, underWay.Writer).ContinueWith(_ => underWay.Writer.Complete(), TaskScheduler.Default);
        await foreach ((long at, byte[] bytes) in underWay.Reader.ReadAllAsync())
        {
            // The runtime's timers are coarser than a thread's sleep.
            if (_delay - Stopwatch.GetElapsedTime(at) is { Ticks: > 0 } rest)
                await Task.Factory.StartNew(() => Thread.Sleep(rest), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            await to.WriteAsync(bytes);
        }
    }

    private static async Task ReadAsync(NetworkStream from, ChannelWriter<(long, byte[])> underWay)
    {
        byte[] buffer = new byte[64 << 10];
        while (await from.ReadAsync(buffer) is > 0 and var count)
            await underWay.WriteAsync((Stopwatch.GetTimestamp(), buffer[..count]));
    }
}
