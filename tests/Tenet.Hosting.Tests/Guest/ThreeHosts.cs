using Tenet.Client;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>Three processes whose members form a cluster, with TLS between all.</summary>
internal sealed class ThreeHosts : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string[] _urls = [NewUrl(), NewUrl(), NewUrl()];

    public ThreeHosts(bool hasBackgroundGc)
    {
        using TestAuthority authority = new(_directory.Path);
        TestPair pair = authority.Issue("member", "member", "127.0.0.1");
        string[] peers = [NewUrl(), NewUrl(), NewUrl()];
        string[] common =
        [
            $"ClientTls:CertFile={pair.CertFile}", $"ClientTls:KeyFile={pair.KeyFile}",
            $"PeerTls:CertFile={pair.CertFile}", $"PeerTls:KeyFile={pair.KeyFile}", $"PeerTls:TrustedCaFile={authority.File}", "PeerTls:ClientCertAuth=true",
            .. peers.Select(static (url, i) => $"InitialCluster:n{i}={url}"),
        ];
        All = [.. peers.Select((peer, i) => new HostProcess(
            [.. common, $"Name=n{i}", $"DataDirectory={_directory[$"n{i}"]}", $"ListenClientUrls:0={_urls[i]}", $"ListenPeerUrls:0={peer}"],
            hasBackgroundGc: hasBackgroundGc))];
        Client = new TenetClient($"Endpoints={string.Join(',', _urls)};TrustedCaFile={authority.File}");
        Direct = All.Zip(_urls).ToDictionary(static one => one.First, one => new TenetClient($"Endpoints={one.Second};TrustedCaFile={authority.File}"));
    }

    public HostProcess[] All { get; }

    /// <summary>A client outside the three processes that knows all of them.</summary>
    public TenetClient Client { get; }

    /// <summary>Clients that know one member each.</summary>
    public Dictionary<HostProcess, TenetClient> Direct { get; }

    public Task ReadyAsync() => Task.WhenAll(All.Select(static host => host.ReadyAsync()));

    public Task<Protocol.Etcdserverpb.StatusResponse> StatusAsync(HostProcess host) => Direct[host].Maintenance.StatusAsync(UrlOf(host));

    public Task<HostProcess> LeaderAsync() => Eventually.GetAsync("there is a leader", async _ =>
    {
        var statuses = await Task.WhenAll(All.Select(StatusAsync));
        return All.Where((_, i) => statuses.All(status => status.Leader == statuses[i].Header.MemberId)).SingleOrDefault();
    });

    public async Task MoveLeaderAsync(HostProcess to) => await Direct[await LeaderAsync()].Maintenance.MoveLeaderAsync((await StatusAsync(to)).Header.MemberId);

    public void Dispose()
    {
        foreach (IDisposable part in (IDisposable[])[Client, .. Direct.Values, .. All, _directory])
            part.Dispose();
    }

    private static string NewUrl() => $"https://127.0.0.1:{Ports.Next()}";

    private string UrlOf(HostProcess host) => _urls[Array.IndexOf(All, host)];
}
