using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Http2;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;

namespace Tenet.Client.Tests;

/// <summary>Both HTTP/2 connections of the client behind a proxy with unusual settings.</summary>
public sealed class ServerSettingsTests : IDisposable
{
    /// <summary>A header table of 0 bytes, and two unknown settings whose low bytes are those of the limits for streams and windows.</summary>
    private static readonly byte[] Settings = Frame.Bytes(FrameType.Settings, 0, 0, [0, 1, 0, 0, 0, 0, 0xf0, 3, 0, 0, 0, 0, 0xf0, 4, 0, 0, 0, 0]);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _limit = new(Eventually.Limit);

    public ServerSettingsTests() => _listener.Start();

    public void Dispose()
    {
        _listener.Dispose();
        _limit.Dispose();
    }

    [Theory]
    [InlineData(10)]
    [InlineData(40_000)]
    public async Task The_first_call_of_a_channel_empties_the_header_table(int metadataBytes)
    {
        await using Channel channel = new(_listener.LocalEndpoint.ToString()!);
        string metadata = new('m', metadataBytes);
        Task call = channel.UnaryAsync(KvMethods.Put, new PutRequest(), new CallOptions { Metadata = [new("note", metadata)] }, _limit.Token);
        await using (NetworkStream server = await AcceptAsync())
            Assert.Contains(("note", metadata), await ReadFirstHeadersAsync(server));
        await Assert.ThrowsAnyAsync<CallException>(() => call);
    }

    [Fact]
    public async Task A_direct_connection_empties_the_header_table_and_ignores_unknown_settings()
    {
        using TcpClient client = new();
        await client.ConnectAsync((IPEndPoint)_listener.LocalEndpoint, _limit.Token);
        TaskCompletionSource opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using UnaryConnection connection = new(client.GetStream(), new ChannelOptions(), false, _ => opened.SetResult());
        _ = connection.RunAsync();
        await using NetworkStream server = await AcceptAsync();
        await opened.Task.WaitAsync(_limit.Token);

        Assert.NotNull(connection.TryStart(new RequestHeads(new Uri("http://a")).For(KvMethods.Range.Path, null, null), [0, 0, 0, 0, 0], int.MaxValue));
        Assert.Contains((":path", KvMethods.Range.Path), await ReadFirstHeadersAsync(server));
    }

    private async Task<NetworkStream> AcceptAsync()
    {
        NetworkStream server = new(await _listener.AcceptSocketAsync(_limit.Token), ownsSocket: true);
        await server.ReadExactlyAsync(new byte[Http2Caller.Preface.Length], _limit.Token);
        await server.WriteAsync(Settings, _limit.Token);
        return server;
    }

    /// <summary>Reads the first header block, which must begin with a table size update to 0.</summary>
    private async Task<List<(string Name, string Value)>> ReadFirstHeadersAsync(NetworkStream server)
    {
        List<byte> block = [];
        byte[] head = new byte[Frame.HeaderBytes];
        for (bool isWhole = false; !isWhole;)
        {
            await server.ReadExactlyAsync(head, _limit.Token);
            byte[] payload = new byte[BinaryPrimitives.ReadInt32BigEndian(head) >>> 8];
            Assert.InRange(payload.Length, 0, Frame.PayloadBytesMax);
            await server.ReadExactlyAsync(payload, _limit.Token);
            if ((FrameType)head[3] != (block.Count == 0 ? FrameType.Headers : FrameType.Continuation))
                continue;
            block.AddRange(payload);
            isWhole = (head[4] & Frame.EndHeaders) != 0;
        }

        Assert.Equal(0x20, block[0]);
        return new HeaderReader().Read([.. block]);
    }
}
