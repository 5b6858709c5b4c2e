using Tenet.Archive;
using Tenet.Client;
using Tenet.Foundation.Files;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests.Undoing.Model;

/// <summary>Three members with TLS to clients and peers. Users log in by their certificates. A new member always gets a snapshot.</summary>
internal sealed class TlsCluster : IAsyncDisposable
{
    private readonly TemporaryDirectory _scratch = new();
    private readonly TestAuthority _authority;
    private readonly TestPair _server;
    private readonly Dictionary<string, TestPair> _users;
    private readonly InitialMember[] _peers = [.. Enumerable.Range(0, 3).Select(static i => new InitialMember($"m{i}", [NewUrl()]))];
    private readonly TenetMember[] _members = new TenetMember[3];
    private readonly bool _archives;
    private int _starts;

    private TlsCluster(bool archives)
    {
        _archives = archives;
        _authority = new(Directory.CreateDirectory(_scratch["pki"]).FullName);
        _server = _authority.Issue("server", "member", "127.0.0.1");
        _users = ModelSelection.Authors.ToDictionary(static user => user, user => _authority.Issue(user, user));
        Root = new(new TenetClientOptions
        {
            Endpoints = Urls,
            TrustedCaFile = _authority.File,
            CertFile = _users["root"].CertFile,
            KeyFile = _users["root"].KeyFile,
            CallTimeout = Eventually.Limit,
        });
    }

    public string[] Urls { get; } = [NewUrl(), NewUrl(), NewUrl()];

    public TenetClient Root { get; }

    public static async Task<TlsCluster> StartAsync(bool archives)
    {
        TlsCluster cluster = new(archives);
        Directory.CreateDirectory(cluster.PathOf("archive"));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(member => cluster.StartAsync(member, InitialClusterState.New)));
        foreach (string user in ModelSelection.Authors)
        {
            await cluster.Root.Auth.AddUserAsync(user, "unused");
            await cluster.Root.Auth.GrantRoleAsync(user, "root");
        }

        await cluster.Root.Auth.EnableAsync();
        if (archives)
            await cluster.RunUntilWellAsync("backup now");
        return cluster;
    }

    public string PathOf(string file) => _scratch[file];

    /// <summary>Runs the tool with one endpoint.</summary>
    public Task<ToolRun> RunAsync(int member, string user, string line) => Stage.RunAsync(
    [
        $"--endpoints={Urls[member]}", $"--cacert={_authority.File}", $"--cert={_users[user].CertFile}", $"--key={_users[user].KeyFile}", "--command-timeout=30s", "--dial-timeout=30s",
        .. line.Split(' '),
    ]);

    public async Task ReplaceAsync(int member)
    {
        int other = (member + 1) % 3;
        ulong id = (await Root.Cluster.ListAsync()).Single(each => each.Name == _peers[member].Name).ID;
        await _members[member].DisposeAsync();
        await RunUntilWellAsync($"member remove {id:x}", other);
        await RunUntilWellAsync($"member add {_peers[member].Name} --peer-urls {_peers[member].PeerUrls[0]}", other);
        await StartAsync(member, InitialClusterState.Existing);

        // A member needs a moment to connect with all peers, and trusts an archive only once that has an entry of its own log.
        await RunUntilWellAsync("history --only 2 --author root", member);
    }

    public async ValueTask DisposeAsync()
    {
        await Root.DisposeAsync();
        await Task.WhenAll(_members.OfType<TenetMember>().Select(static member => member.DisposeAsync().AsTask()));
        _authority.Dispose();
        _scratch.Dispose();
    }

    private static string NewUrl() => $"https://127.0.0.1:{Ports.Next()}";

    private Task RunUntilWellAsync(string line, int member = 0) =>
        Eventually.TrueAsync($"`{line}` succeeds", async complaint => await RunAsync(member, "root", line) is var run && (run.ExitCode == 0 || complaint.Note(run.Out + run.Error)));

    private async Task StartAsync(int member, InitialClusterState state)
    {
        TlsSettings tls = new() { CertFile = _server.CertFile, KeyFile = _server.KeyFile, TrustedCaFile = _authority.File, ClientCertAuth = true };
        _members[member] = await TenetMember.StartAsync(new TenetOptions
        {
            Member = new MemberOptions
            {
                Name = _peers[member].Name,
                DataDirectory = _scratch[$"data{Interlocked.Increment(ref _starts)}"],
                InitialCluster = _peers,
                InitialClusterState = state,
                AdvertisePeerUrls = _peers[member].PeerUrls,
                AdvertiseClientUrls = [Urls[member]],
                ArchiveInterval = TimeSpan.FromSeconds(1),
                SnapshotCount = 10,
                SnapshotCatchUpEntries = 2,
                MaxTransactionOperations = 2,
                ClientCertAuth = true,
                UnsafeNoFsync = true,
                BcryptCost = 4,
            },
            Archive = _archives ? new DirectoryStore(OsFileSystem.Instance, _scratch["archive"]) : null,
            ListenClientUrls = [EtcdUrl.Parse(Urls[member])],
            ListenPeerUrls = [EtcdUrl.Parse(_peers[member].PeerUrls[0])],
            ClientTls = tls,
            PeerTls = tls,
        });
    }
}
