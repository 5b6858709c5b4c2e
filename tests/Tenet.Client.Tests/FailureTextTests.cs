using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>Every way in which a connection does not come about, and what is told of it. Nobody is told of the runtime's classes.</summary>
public sealed class FailureTextTests : IDisposable
{
    private const string Dialling = "connection error: desc = \"transport: Error while dialing: dial tcp ADDRESS: connect: connection refused\"";
    private const string Handshake = "connection error: desc = \"transport: authentication handshake failed: ";

    /// <summary>The request may have been under way already when the server closed the connection.</summary>
    private const string Closed = "(connection error: desc = \"error reading server preface|error reading from server): ";

    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-client-").FullName;
    private readonly TestAuthority _authority;

    public FailureTextTests() => _authority = new TestAuthority(_scratch);

    [Theory]
    [InlineData("http", "nobody", Dialling)]
    [InlineData("http", "closes", Closed + "EOF; does the server want TLS \\(https://\\), or is it not ready yet\\?")]
    [InlineData("http", "resets", "(connection error: .*connection reset by peer.*|" + Closed + "(EOF|connection reset by peer|broken pipe); does the server want TLS \\(https://\\), or is it not ready yet\\?)")]
    [InlineData("http", "speaks TLS", Closed + "(EOF|connection reset by peer|broken pipe); does the server want TLS \\(https://\\), or is it not ready yet\\?")]
    [InlineData("https", "nobody", Dialling)]
    [InlineData("https", "closes", Handshake + "(EOF|connection reset by peer)")]
    [InlineData("https", "is silent", Handshake + "context deadline exceeded")]
    [InlineData("https", "speaks in the clear", Handshake + "tls: first record does not look like a TLS handshake")]
    [InlineData("https", "is of a stranger", Handshake + "tls: failed to verify certificate: x509: certificate signed by unknown authority")]
    [InlineData("https", "is expired", Handshake + "tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time \\S+ is after \\S+")]
    [InlineData("https", "has another name", Handshake + "tls: failed to verify certificate: x509: certificate is not valid for 127.0.0.1")]
    [InlineData("https", "wants a client certificate", Closed + "(EOF; does the server want a client certificate\\?|(remote error: tls: .*|connection reset by peer|broken pipe).*)")]
    public async Task A_connection_that_does_not_come_about_says_what_was_tried_and_why_it_failed(string scheme, string server, string expected)
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        string address = listener.LocalEndpoint.ToString()!;
        if (server == "nobody")
            listener.Stop();
        using CancellationTokenSource stop = new();
        Task serving = server == "nobody" ? Task.CompletedTask : ServeAsync(listener, server, stop.Token);
        ChannelOptions options = new() { DialTimeout = TimeSpan.FromSeconds(server == "is silent" ? 1 : 20), Tls = scheme == "https" ? Trusting(_authority) : null };
        await using (Channel channel = new($"{scheme}://{address}", options))
        {
            CallException told = await Assert.ThrowsAsync<CallException>(() => channel.UnaryAsync(KvMethods.Put, new PutRequest(), CallOptions.None));
            CallException stream = await Assert.ThrowsAsync<CallException>(async () => await channel.Duplex(WatchMethods.Watch, CallOptions.None).ReadAsync());
            foreach (CallException failure in new[] { told, stream })
            {
                Assert.Equal(StatusCode.Unavailable, failure.Code);
                // The assertion for patterns shortens what it shows.
                Assert.True(Regex.IsMatch(failure.Message, $"^{expected.Replace("ADDRESS", address, StringComparison.Ordinal)}\"?$"), failure.ToString());
                Assert.Equal(!failure.Message.StartsWith("error reading", StringComparison.Ordinal), failure.NeverSent);
            }
        }

        await stop.CancelAsync();
        await serving;
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_scratch, recursive: true);
    }

    private static SslClientAuthenticationOptions Trusting(TestAuthority authority)
    {
        X509ChainPolicy policy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(authority.File);
        return new SslClientAuthenticationOptions { CertificateChainPolicy = policy };
    }

    private async Task ServeAsync(TcpListener listener, string server, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                using Socket connection = await listener.AcceptSocketAsync(stop);
                try
                {
                    await TreatAsync(connection, server, stop);
                }
                catch (Exception failure) when (failure is IOException or System.Security.Authentication.AuthenticationException)
                {
                    // The client did not like it.
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }

    private async Task TreatAsync(Socket connection, string server, CancellationToken stop)
    {
        await using NetworkStream stream = new(connection);
        switch (server)
        {
            case "closes":
                await stream.ReadAtLeastAsync(new byte[1024], 1, throwOnEndOfStream: false, stop);
                // What is left unread at the end would reset the connection.
                connection.Shutdown(SocketShutdown.Send);
                await stream.CopyToAsync(Stream.Null, stop);
                return;
            case "resets":
                connection.LingerState = new LingerOption(enable: true, seconds: 0);
                return;
            case "is silent":
                await Task.Delay(Timeout.Infinite, stop);
                return;
            case "speaks in the clear":
                await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray(), stop);
                await stream.ReadAtLeastAsync(new byte[1024], 1, throwOnEndOfStream: false, stop);
                return;
        }

        using TestAuthority stranger = new(_scratch, "stranger");
        TestPair pair = server switch
        {
            "is of a stranger" => stranger.Issue("pair", "member", "127.0.0.1"),
            "is expired" => _authority.Issue("pair", "member", DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(-8), "127.0.0.1"),
            "has another name" => _authority.Issue("pair", "member", "elsewhere.example"),
            _ => _authority.Issue("pair", "member", "127.0.0.1"),
        };
        using X509Certificate2 certificate = X509Certificate2.CreateFromPemFile(pair.CertFile, pair.KeyFile);
        await using SslStream tls = new(stream);
        await tls.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificate = certificate,
                ClientCertificateRequired = server == "wants a client certificate",
                ApplicationProtocols = [SslApplicationProtocol.Http2],
                RemoteCertificateValidationCallback = (_, client, _, _) => client is not null || server != "wants a client certificate",
            },
            stop);
        await tls.ReadAtLeastAsync(new byte[1024], 1, throwOnEndOfStream: false, stop);
    }
}
