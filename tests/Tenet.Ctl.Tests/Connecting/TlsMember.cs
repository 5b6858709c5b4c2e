using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests.Connecting;

/// <summary>A member that wants certificates, with its own CA, and a directory such as <c>user issue</c> writes.</summary>
internal sealed class TlsMember : IAsyncDisposable
{
    private TenetMember? _member;

    private TlsMember()
    {
        Authority = new(Files.Path);
        Client = Authority.Issue("client", "app");
    }

    public TemporaryDirectory Files { get; } = new();

    public TestAuthority Authority { get; }

    public TestPair Client { get; }

    public string Url { get; } = $"https://127.0.0.1:{Ports.Next()}";

    public string ConnectionFile => Files["connection.json"];

    public static async Task<TlsMember> StartAsync()
    {
        TlsMember started = new();
        TestPair pair = started.Authority.Issue("member", "member", "127.0.0.1");
        TlsSettings tls = new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = started.Authority.File, ClientCertAuth = true };
        TenetOptions options = TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse(started.Url)], ClientTls = tls };
        started._member = await TenetMember.StartAsync(options with { Member = options.Member with { AdvertiseClientUrls = [started.Url] } });
        await File.WriteAllTextAsync(started.ConnectionFile, $$"""{"version": 1, "endpoints": ["{{started.Url}}"], "cacert": "ca.pem", "cert": "client.pem", "key": "client-key.pem"}""");
        return started;
    }

    public async ValueTask DisposeAsync()
    {
        await (_member?.DisposeAsync() ?? default);
        Authority.Dispose();
        Files.Dispose();
    }
}
