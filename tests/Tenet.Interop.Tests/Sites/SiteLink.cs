using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Tenet.Interop.Tests.Sites;

/// <summary>Stands in front of a peer port, and gives the connections from the other site a round trip of 80 ms.</summary>
internal sealed class SiteLink : IDisposable
{
    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(40);

    private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Next());

    public SiteLink(int target, Predicate<Socket> isFromAfar)
    {
        _listener.Start();
        _ = AcceptAsync(target, isFromAfar);
    }

    public string Url => $"https://{_listener.LocalEndpoint}";

    public void Dispose() => _listener.Dispose();

    private static async Task RelayAsync(Socket accepted, int target, Predicate<Socket> isFromAfar)
    {
        using Socket caller = accepted;
        using Socket member = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        caller.NoDelay = true;
        await member.ConnectAsync(IPAddress.Loopback, target);
        TimeSpan delay = isFromAfar(caller) ? OneWay : TimeSpan.Zero;
        await Task.WhenAny(PumpAsync(caller, member, delay), PumpAsync(member, caller, delay));
    }

    private static async Task PumpAsync(Socket source, Socket target, TimeSpan delay)
    {
        Channel<(Task Due, byte[] Bytes)> line = Channel.CreateUnbounded<(Task, byte[])>();
        _ = ReadAsync();
        await foreach ((Task due, byte[] bytes) in line.Reader.ReadAllAsync())
        {
            await due;
            await target.SendAsync(bytes);
        }

        async Task ReadAsync()
        {
            byte[] buffer = new byte[16 << 10];
            try
            {
                while (await source.ReceiveAsync(buffer) is > 0 and var read)
                    line.Writer.TryWrite((Task.Delay(delay), buffer[..read]));
            }
            finally
            {
                line.Writer.Complete();
            }
        }
    }

    private async Task AcceptAsync(int target, Predicate<Socket> isFromAfar)
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptSocketAsync(), target, isFromAfar);
    }
}
