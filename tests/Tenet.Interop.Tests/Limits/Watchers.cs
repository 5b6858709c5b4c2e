using System.Net.Sockets;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;

namespace Tenet.Interop.Tests.Limits;

/// <summary>Clients that each have a connection, and watch the key <c>k</c>. They come until one is refused. One that gets no answer fails the test.</summary>
internal sealed class Watchers : IDisposable
{
    public const string Closed = "the connection was closed";

    private readonly List<Http2Caller> _served = [];

    public Watchers(int port, int wanted)
    {
        while (Count < wanted && Refusal is null)
        {
            Http2Caller caller = new(new Uri($"http://127.0.0.1:{port}"));
            Refusal = Watch(caller);
            if (Refusal is null)
                _served.Add(caller);
            else
                caller.Dispose();
        }
    }

    public int Count => _served.Count;

    /// <summary>What the last one was told; null if all are served.</summary>
    public string? Refusal { get; }

    /// <summary>Each must get a further message.</summary>
    public void ReadEvent() => Assert.All(_served, static caller =>
    {
        int before = caller[1].DataBytes;
        Assert.True(caller.ReadUntil(() => caller[1].DataBytes > before), Closed);
    });

    public void Dispose() => _served.ForEach(static caller => caller.Dispose());

    private static string? Watch(Http2Caller caller)
    {
        try
        {
            caller.SayHello();
            caller.Headers(1, HeaderBlock.Call(HeaderBlock.Watch));
            caller.Data(1, GrpcClient.Frame(new WatchRequest { CreateRequest = new() { Key = LimitedMember.Key("k") } }), last: false);
            caller.ReadUntil(() => caller[1].DataBytes > 0 || caller[1].IsOver);
        }
        catch (IOException failure) when (failure.InnerException is not SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.WouldBlock })
        {
            return Closed;
        }

        return caller[1].DataBytes > 0 ? null : caller[1]["grpc-message"] ?? Closed;
    }
}
