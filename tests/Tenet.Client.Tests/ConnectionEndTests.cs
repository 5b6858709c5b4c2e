using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Http2;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Routing;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;

namespace Tenet.Client.Tests;

/// <summary>A server may end a connection with any code: that says nothing about the calls on it.</summary>
public sealed class ConnectionEndTests
{
    private const int ProtocolError = 1, InternalError = 2, EnhanceYourCalm = 11, InadequateSecurity = 12;

    [Fact]
    public async Task A_watch_goes_on_whatever_code_its_connection_ended_with()
    {
        int[] codes = [EnhanceYourCalm, ProtocolError, InternalError, 0, InadequateSecurity];
        await using GoAwayServer server = new(codes);
        await using TenetClient client = new(server.Endpoint);
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(30));
        await foreach (WatchEvent change in client.Watch.EventsAsync(KeyRange.All, cancellation: limit.Token))
        {
            // What the first connections told may have been lost with them; the last one goes on.
            if (change.Item.ModRevision == codes.Length + 2)
                return;
        }

        Assert.Fail("the watch has ended");
    }

    [Theory]
    [InlineData(EnhanceYourCalm, 2)]
    [InlineData(ProtocolError, 1)]
    public async Task A_server_that_has_had_enough_of_pings_gets_half_as_many(int code, int factor)
    {
        await using GoAwayServer server = new(code);
        TimeSpan interval = TimeSpan.FromSeconds(10);

        // The two failures below count as one only within a second.
        ChannelOptions options = new() { KeepAliveTime = interval, DialTimeout = Eventually.Limit, Time = new VirtualClock() };
        await using RoutedEndpoint endpoint = new(new Channel(server.Endpoint, options), NullLogger.Instance);
        await using DuplexCall<WatchRequest, WatchResponse> watch = endpoint.Channel.Duplex(WatchMethods.Watch, CallOptions.None, token: null, default);
        CallException end = await Assert.ThrowsAsync<CallException>(async () =>
        {
            // As in a watch: the connection may end before the write returns, and only the read has the reason.
            await watch.TryWriteAsync(new WatchRequest(), default);
            while (await watch.ReadAsync() is not null)
            {
                // Until the connection ends.
            }
        });
        Assert.Equal(StatusCode.Unavailable, end.Code);
        endpoint.Failed(end);
        // A second call fails because of the same closed connection.
        endpoint.Failed(end);
        Assert.Equal(factor * interval, endpoint.Channel.KeepAliveTime);
    }

    [Theory]
    [InlineData(new byte[] { 0xFF })]
    [InlineData(new byte[] { 0x82 })]
    [InlineData(new byte[] { 0x88, 0, 0, 0 })]
    public async Task A_call_ends_if_its_only_headers_are_malformed(byte[] headers)
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using TcpClient client = new();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using Socket server = await listener.AcceptSocketAsync();
        TaskCompletionSource opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using UnaryConnection connection = new(client.GetStream(), new ChannelOptions(), false, _ => opened.SetResult());
        Task running = connection.RunAsync();
        await server.SendAsync(Frame.Bytes(FrameType.Settings, 0, 0, []));
        await opened.Task.WaitAsync(Eventually.Limit);
        UnaryExchange call = connection.TryStart(new RequestHeads(new Uri("http://a")).For(KvMethods.Range.Path, null, null), [0, 0, 0, 0, 0], int.MaxValue)!;
        await server.SendAsync(Frame.Bytes(FrameType.Headers, Frame.EndHeaders | Frame.EndStream, 1, headers));
        Task ended = Task.Run(async () => await call.EndAsync());
        await Eventually.TrueAsync("the call fails", () => ended.IsFaulted);
        await running;
    }
}
