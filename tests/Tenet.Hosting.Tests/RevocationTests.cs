using System.Net.Security;
using System.Net.Sockets;
using Tenet.Client;
using Tenet.Foundation.Logging;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Tests;

/// <summary>What a member does to open connections when its TLS files change.</summary>
public sealed class RevocationTests : IDisposable
{
    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-revocation-").FullName;

    public void Dispose() => Directory.Delete(_scratch, recursive: true);

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_revocation_ends_the_connections_of_its_certificate_at_every_port_and_no_other()
    {
        using TestAuthority authority = new(_scratch);
        (TestPair server, TestPair eve, TestPair bob) = (authority.Issue("server", "server", "127.0.0.1"), authority.Issue("eve", "eve"), authority.Issue("bob", "bob"));
        TlsSettings tls = Settings(server, authority) with { CrlFile = authority.Revoke("crl.der") };
        EtcdUrl[] anyPort = [EtcdUrl.Parse("https://127.0.0.1:0")];
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            ListenClientUrls = anyPort,
            ListenMetricsUrls = anyPort,
            ListenPeerUrls = anyPort,
            PeerReadTimeout = TimeSpan.FromMinutes(5),
            ClientTls = tls,
            PeerTls = tls,
        });
        (string Url, SslApplicationProtocol Protocol)[] doors =
        [
            .. member.Urls.Concat(member.PeerUrls).Select(static url => (url, SslApplicationProtocol.Http11)),
            .. member.Urls.Select(static url => (url, SslApplicationProtocol.Http2)),
        ];
        Assert.Equal(5, doors.Length);
        Task[] ofEve = await Task.WhenAll(doors.Select(door => OpenAsync(door.Url, door.Protocol, Settings(eve, authority))));
        Task[] ofBob = await Task.WhenAll(doors.Select(door => OpenAsync(door.Url, door.Protocol, Settings(bob, authority))));

        authority.Revoke("crl.der", eve);
        await Task.WhenAll(ofEve).WaitAsync(TimeSpan.FromSeconds(20));
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [member.Urls[0]], CertFile = bob.CertFile, KeyFile = bob.KeyFile, TrustedCaFile = authority.File });
        await client.PutAsync("key", "value");
        Assert.DoesNotContain(ofBob, static end => end.IsCompleted);
    }

    private static TlsSettings Settings(TestPair pair, TestAuthority authority) => new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = authority.File };

    /// <summary>Waits until the member has answered on a new connection, and gets the task of its end.</summary>
    private static async Task<Task> OpenAsync(string url, SslApplicationProtocol protocol, TlsSettings settings)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", new Uri(url).Port);
        Stream stream = await new TlsClient(settings, NoLog.Instance).OpenAsync(new NetworkStream(socket, ownsSocket: true), "127.0.0.1", protocol, CancellationToken.None);
        await stream.WriteAsync(protocol == SslApplicationProtocol.Http2
            ? "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray()
            : "GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8.ToArray());
        await stream.ReadExactlyAsync(new byte[1]);
        return ReadToEndAsync(stream);
    }

    private static async Task ReadToEndAsync(Stream stream)
    {
        await using (stream)
        {
            try
            {
                await stream.CopyToAsync(Stream.Null);
            }
            catch (IOException)
            {
                // A reset is an end too.
            }
        }
    }
}
