using System.Net;
using System.Net.Sockets;
using Tenet.Peer.Tests.Support;
using Tenet.Server.Peers;

namespace Tenet.Peer.Tests;

/// <summary>A failed call to a peer names its cause.</summary>
public sealed class FailedCallTests
{
    [Theory]
    [InlineData("http", null, "connection refused$")]
    [InlineData("http", "", "closed the connection. .* may need https$")]
    [InlineData("https", "", "the member at 127.0.0.1:[0-9]+ closed the TLS connection. .* certificate: its log has the reason")]
    [InlineData("https", "485454502f312e3120343030204261640d0a0d0a", "tls: first record does not look like a TLS handshake$")]
    [InlineData("https", "15030300020230", "remote error: tls: unknown certificate authority; the member at 127.0.0.1:[0-9]+ has refused")]
    public async Task By_what_the_peer_answers(string scheme, string? answerInHex, string expected)
    {
        await using PeerNode node = await PeerNode.StartAsync(1);
        using Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using CancellationTokenSource done = new();
        Task serving = answerInHex is null ? Task.CompletedTask : ServeAsync(listener, Convert.FromHexString(answerInHex), done.Token);

        PeerRequestException failure = await Assert.ThrowsAsync<PeerRequestException>(
            () => node.Transport.Client.GetVersionsAsync($"{scheme}://{listener.LocalEndPoint}", CancellationToken.None));

        await done.CancelAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Matches(expected, failure.Message);
    }

    /// <summary>HttpClient repeats a request whose connection ends without an answer.</summary>
    private static async Task ServeAsync(Socket listener, byte[] answer, CancellationToken done)
    {
        listener.Listen();
        while (true)
        {
            using Socket caller = await listener.AcceptAsync(done);
            await caller.ReceiveAsync(new byte[16 * 1024], done);
            await caller.SendAsync(answer, done);
        }
    }
}
