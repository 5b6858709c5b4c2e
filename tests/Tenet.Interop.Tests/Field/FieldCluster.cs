using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Offline;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Field;

/// <summary>Three members with authentication, and what their operator does with etcdctl, tenetctl and tenetutl.</summary>
internal sealed class FieldCluster
{
    public const string Password = "a password for the test";

    private readonly Site _site;
    private readonly string _archiveUrl;

    public FieldCluster(Site site)
    {
        _site = site;
        _archiveUrl = site.ArchiveUrl ?? $"file://{Directory.CreateDirectory(site["archive"]).FullName}";
        TokenKeyFile = site.Issue("tokens", "tokens").KeyFile;
        Members = [.. Names.Select(name => new FieldMember(site, name, TokenKeyFile))];
        AsRoot = TlsFlags(site.Issue("root", "root"));
    }

    public static IReadOnlyList<string> Names { get; } = ["m1", "m2", "m3"];

    public IReadOnlyList<FieldMember> Members { get; }

    public string TokenKeyFile { get; }

    public IEnumerable<FieldMember> Running => Members.Where(static member => member.IsRunning);

    /// <summary>The client URLs of all members, with commas.</summary>
    public string Endpoints => string.Join(',', Members.Select(static member => member.ClientUrl));

    /// <summary>The flags of etcdctl for the user root, who is known by the certificate's common name.</summary>
    public string[] AsRoot { get; }

    /// <summary>Starts the members and enables authentication. Each user may read and write only below the given prefixes.</summary>
    public async Task FoundAsync(IReadOnlyDictionary<string, string[]> prefixesByUser)
    {
        await Task.WhenAll(Members.Select(StartAsync));
        await Task.WhenAll([AddUserAsync("root", []), .. prefixesByUser.Select(user => AddUserAsync(user.Key, user.Value))]);
        await EtcdctlAsync("auth", "enable");
    }

    public Task StartAsync(FieldMember member) => member.StartAsync(string.Join(',', Members.Select(static each => $"{each.Name}={each.PeerUrl}")), _archiveUrl);

    public string[] TlsFlags(TestPair pair) => [$"--cacert={_site.IntermediateCa}", $"--cert={pair.CertFile}", $"--key={pair.KeyFile}"];

    public Task<FieldMember> LeaderAsync() => Eventually.GetAsync("one running member leads", async _ =>
    {
        List<FieldMember> leaders = [];
        foreach (FieldMember member in Running)
        {
            if (await member.MetricAsync("etcd_server_is_leader") == 1)
                leaders.Add(member);
        }

        return leaders is [var leader] ? leader : null;
    }, Site.WaitMax);

    /// <summary>Runs etcdctl as root against the running members, until it succeeds.</summary>
    public Task<string> EtcdctlAsync(params string[] words) => UntilSuccessAsync(ServerBinary.Native("etcdctl", Binaries.Etcdctl), [.. RootAtRunning, .. words]);

    /// <summary>The keys below a prefix, in the order in which they were last written.</summary>
    public async Task<List<Write>> ListAsync(string prefix)
    {
        JsonNode answer = JsonNode.Parse(await EtcdctlAsync("get", "--prefix", prefix, "--keys-only", "--write-out=json"))!;
        return [.. (answer["kvs"]?.AsArray() ?? []).Select(static kv => Write.FromJson(kv!)).OrderBy(static write => write.Revision)];
    }

    /// <summary>All members have the same history, and a member that is restored from the archive has the same keys and values.</summary>
    public async Task CheckCopiesAsync()
    {
        string[] everything = ["get", "--prefix", "", "--write-out=json"];
        JsonNode stored = JsonNode.Parse(await EtcdctlAsync(everything))!;
        long revision = (long)stored["header"]!["revision"]!;

        string hashes = await UntilSuccessAsync(Binaries.Built("tenetctl"), [.. RootAtRunning, "endpoint", "hashkv", $"--rev={revision}", "--write-out=json"]);
        long[] hashByMember = [.. JsonNode.Parse(hashes)!.AsArray().Select(static member => (long)member!["HashKV"]!["hash"]!)];
        Assert.Equal(Members.Select(_ => hashByMember[0]), hashByMember);

        await Eventually.TrueAsync(
            $"revision {revision} is archived", async _ => await (await LeaderAsync()).MetricAsync("tenet_archive_revision") >= revision, Site.WaitMax);
        string[] restore = ["backup", "restore", $"--backup-url={_archiveUrl}", $"--to-revision={revision}", "--bump-revision=0", $"--data-dir={_site["restored"]}"];
        Host.Succeeded(await _site.Clients.RunAsync(Tenetutl.Program, restore), restore);
        await using ServerProcess member = await ServerProcess.StartAsync(Binaries.Built("tenet"), _site["restored"]);
        string restored = await UntilSuccessAsync(
            ServerBinary.Native("etcdctl", Binaries.Etcdctl), [$"--endpoints={member.Endpoint}", $"--user=root:{Password}", .. everything, $"--rev={revision}"], new SiteHost(null));
        Assert.Equal(KeyValues(stored), KeyValues(JsonNode.Parse(restored)!));
        _site.Note($"{KeyValues(stored).Length} keys at revision {revision} are the same after a restore");

        static string[] KeyValues(JsonNode answer) => [.. answer["kvs"]!.AsArray().Select(static kv => kv!.ToJsonString())];
    }

    private string[] RootAtRunning => [$"--endpoints={string.Join(',', Running.Select(static member => member.ClientUrl))}", .. AsRoot];

    private async Task AddUserAsync(string name, string[] prefixes)
    {
        await EtcdctlAsync("role", "add", name);
        await EtcdctlAsync("user", "add", $"{name}:{Password}");
        await EtcdctlAsync("user", "grant-role", name, name);
        foreach (string prefix in prefixes)
            await EtcdctlAsync("role", "grant-permission", name, "--prefix", "readwrite", prefix);
    }

    private Task<string> UntilSuccessAsync(ServerBinary tool, string[] words, SiteHost? host = null) => Eventually.GetAsync($"{tool} {string.Join(' ', words)} succeeds", async complaint =>
    {
        ToolResult result = await (host ?? _site.Clients).RunAsync(tool, ["--dial-timeout=20s", "--command-timeout=20s", .. words]);
        complaint.Text = result.Errors;

        // A try that timed out may have added the user or role.
        if (result.ExitCode == 0 || result.Errors.Contains("name already exists", StringComparison.Ordinal))
            return result.Output;
        _site.Note($"{tool}: {result.Errors}");
        return null;
    }, Site.WaitMax);
}
