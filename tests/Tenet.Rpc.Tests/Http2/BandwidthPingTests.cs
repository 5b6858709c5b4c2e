using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Tests.Support;

namespace Tenet.Rpc.Tests.Http2;

/// <summary>The pings with which grpc-go measures a connection.</summary>
public sealed class BandwidthPingTests
{
    private const string Range = "/etcdserverpb.KV/Range";

    private static readonly byte[] Measuring = [2, 4, 16, 16, 9, 14, 7, 7];

    [Fact]
    public async Task Their_answer_waits_for_a_sample_of_data_while_other_pings_are_answered_at_once()
    {
        await using TestServer server = await TestServer.StartAsync(
            static options => options with { KeepAliveInterval = TimeSpan.FromHours(1), KeepAliveTimeout = TimeSpan.FromMinutes(10) }, RuleTests.Methods);
        using var raw = RawConnection.OpenHttp2(server.Uri);
        raw.SendFrame(RawConnection.Ping, 0, 0, Measuring);
        raw.SendFrame(RawConnection.Ping, 0, 0, new byte[8]);
        Assert.Equal(new byte[8], raw.ReadFrame(RawConnection.Ping)!.Value.Payload);

        // The answer must come within the first window of 64 KiB, which this caller never widens.
        byte[] request = new RangeRequest { Key = ByteString.CopyFromUtf8("large") }.ToByteArray();
        raw.SendCall(1, Range);
        raw.SendFrame(RawConnection.Data, 1, 1, [0, 0, 0, 0, (byte)request.Length, .. request]);
        Assert.Equal(Measuring, raw.ReadFrame(RawConnection.Ping)!.Value.Payload);
    }

    [Fact]
    public async Task On_a_quiet_connection_they_are_answered_all_the_same()
    {
        await using TestServer server = await TestServer.StartAsync(
            static options => options with { KeepAliveInterval = TimeSpan.FromHours(1), KeepAliveTimeout = TimeSpan.FromSeconds(1) }, RuleTests.Methods);
        using var raw = RawConnection.OpenHttp2(server.Uri);
        raw.SendFrame(RawConnection.Ping, 0, 0, Measuring);
        Assert.Equal(Measuring, raw.ReadFrame(RawConnection.Ping)!.Value.Payload);
    }
}
