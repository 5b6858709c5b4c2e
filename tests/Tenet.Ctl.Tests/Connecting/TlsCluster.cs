using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests.Connecting;

/// <summary>A member that wants certificates, with its own CA, and a directory such as <c>user issue</c> writes.</summary>
internal sealed class TlsCluster : IAsyncDisposable
{
    private TenetMember? _member;

    private TlsCluster()
    {
        Authority = new(Files.Path);
        Client = Authority.Issue("client", "app");
    }

    public TemporaryDirectory Files { get; } = new();

    public TestAuthority Authority { get; }

    public TestPair Client { get; }

    public string Url { get; } = $"https://127.0.0.1:{Ports.Next()}";

    public string ConnectionFile => Files["connection.json"];

    public static async Task<TlsCluster> StartAsync()
    {
        TlsCluster cluster = new();
        TestPair pair = cluster.Authority.Issue("member", "member", "127.0.0.1");
        TlsSettings tls = new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = cluster.Authority.File, ClientCertAuth = true };
        TenetOptions options = TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse(cluster.Url)], ClientTls = tls };
        cluster._member = await TenetMember.StartAsync(options with { Member = options.Member with { AdvertiseClientUrls = [cluster.Url] } });
        await File.WriteAllTextAsync(cluster.ConnectionFile, $$"""{"version": 1, "endpoints": ["{{cluster.Url}}"], "cacert": "ca.pem", "cert": "client.pem", "key": "client-key.pem"}""");
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        await (_member?.DisposeAsync() ?? default);
        Authority.Dispose();
        Files.Dispose();
    }
}
