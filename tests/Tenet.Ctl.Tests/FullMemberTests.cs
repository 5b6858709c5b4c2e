using System.Net;
using System.Net.Sockets;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests;

/// <summary>The tool at a member that has no memory for more connections.</summary>
public sealed class FullMemberTests : IDisposable
{
    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-ctl-full-").FullName;
    private readonly List<Socket> _crowd = [];

    public void Dispose()
    {
        _crowd.ForEach(static socket => socket.Dispose());
        Directory.Delete(_scratch, recursive: true);
    }

    [Fact]
    public async Task The_tool_gets_in_at_its_first_attempt_from_the_address_of_the_crowd()
    {
        using TestAuthority authority = new(_scratch);
        TestPair pair = authority.Issue("server", "server", "127.0.0.1");
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            MemoryLimit = 64 << 20,
            ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0"), EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile },
        });
        Uri plain = new UriBuilder(member.Urls[0]) { Scheme = "http" }.Uri;
        string secure = $"https://127.0.0.1:{new Uri(member.Urls[^1]).Port}";
        while (await JoinsAsync(plain))
            Assert.InRange(_crowd.Count, 1, 600);

        Assert.Equal((0, "OK\n", ""), await Tool.RunAsync("put", "a", "b", "--endpoints", secure, "--cacert", authority.File, "--dial-timeout", "60s", "--command-timeout", "60s"));

        using HttpClient http = new();
        Assert.Contains("\ntenet_connections_refused_total 1\n", await http.GetStringAsync(new Uri(plain, "/metrics")), StringComparison.Ordinal);
    }

    private async Task<bool> JoinsAsync(Uri member)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        _crowd.Add(socket);
        await socket.ConnectAsync(IPAddress.Loopback, member.Port);
        await socket.SendAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray());
        try
        {
            return await socket.ReceiveAsync(new byte[1]) == 1;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
