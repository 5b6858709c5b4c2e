using System.Globalization;
using System.Text.RegularExpressions;
using Tenet.Foundation.Randomness;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.History;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.CommandLine;

/// <summary>After the same work, every family of real etcd's page is on Tenet's, with the same type, label names and buckets. The store's have the same values.</summary>
public sealed partial class MetricsComparisonTests
{
    /// <summary>Families of etcd 3.5 that Tenet has not, and why.</summary>
    private static readonly Dictionary<string, string> Accepted = new()
    {
        ["etcd_debugging_mvcc_range_total"] = "3.5's second name of etcd_mvcc_range_total; 3.7 has it no more",
    };

    /// <summary>The families whose values depend only on the requests.</summary>
    private static readonly string[] Counted =
    [
        "etcd_mvcc_put_total", "etcd_mvcc_delete_total", "etcd_mvcc_range_total", "etcd_mvcc_txn_total", "etcd_debugging_mvcc_total_put_size_in_bytes",
        "etcd_debugging_mvcc_keys_total", "etcd_debugging_mvcc_current_revision", "etcd_debugging_mvcc_compact_revision", "etcd_debugging_mvcc_db_compaction_keys_total",
        "etcd_debugging_lease_granted_total", "etcd_debugging_lease_revoked_total", "etcd_debugging_lease_ttl_total_sum", "etcd_debugging_lease_ttl_total_count",
    ];

    [InteropFact]
    [Trait("Run", "Long")]
    public Task A_random_history_is_counted_as_in_etcd() => CompareCountsAsync(seed: 5, steps: 200);

    [InteropFact]
    [Trait("Run", "Long")]
    public Task A_long_random_history_is_counted_as_in_etcd() => CompareCountsAsync(seed: 6, steps: 3000);

    /// <summary>The sizes give a whole response, a cursor over memory, and a cursor over the history.</summary>
    [InteropTheory]
    [InlineData(10)]
    [InlineData(10_000)]
    [InlineData(200_000)]
    [Trait("Run", "Long")]
    public async Task Previous_values_for_a_watcher_are_counted_as_in_etcd(int valueBytes)
    {
        foreach (ServerBinary program in (ServerBinary[])[Binaries.NewEtcd, Binaries.Subject])
        {
            using Scratch scratch = new();
            using HttpClient http = new();
            await using ServerProcess server = await ServerProcess.StartAsync(program, scratch["data"]);
            for (int i = 0; i < 4; i++)
                await server.Client.PutAsync("key", new string('v', valueBytes));
            await server.Client.DeleteAsync(new DeleteRangeRequest { Key = EtcdClient.Zero, RangeEnd = EtcdClient.Zero });
            Dictionary<string, double> expected = await CountsAsync(http, server);
            expected["etcd_mvcc_range_total"] += 4;

            using GrpcStream<WatchRequest, WatchResponse> watch = server.Client.Watch();
            foreach (bool withPrevious in (bool[])[false, true])
                watch.Send(new WatchRequest { CreateRequest = new() { Key = EtcdClient.Zero, RangeEnd = EtcdClient.Zero, StartRevision = 1, PrevKv = withPrevious } });
            for (int events = 0; events < 10;)
                events += (await watch.ReadAsync())!.Events.Count;
            Assert.Equal(expected, await CountsAsync(http, server));
        }
    }

    [InteropFact]
    public async Task One_member_shows_every_family_of_etcd()
    {
        string[] pages = new string[2];
        ServerBinary[] programs = [Binaries.NewEtcd, Binaries.Subject];
        for (int i = 0; i < programs.Length; i++)
        {
            using Scratch scratch = new();
            await using ServerProcess server = await ServerProcess.StartAsync(programs[i], scratch["data"], "--metrics", "extensive", "--snapshot-count", "10");
            await WorkAsync(server, scratch["snapshot.db"]);
            pages[i] = await PageAsync(server.Endpoint);
        }

        Compare(pages[0], pages[1]);
    }

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task A_cluster_shows_every_family_of_etcd()
    {
        string[] pages = [await ClusterPagesAsync(Composition.NNN), await ClusterPagesAsync(Composition.TTT)];
        Compare(pages[0], pages[1]);
    }

    /// <summary>Compares after each request, so that a failure names the request, and two errors cannot cancel out.</summary>
    private static async Task CompareCountsAsync(ulong seed, int steps)
    {
        using Scratch scratch = new();
        using HttpClient http = new();
        await using ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["etcd"]);
        await using ServerProcess subject = await ServerProcess.StartAsync(Binaries.Subject, scratch["subject"]);
        ServerPair pair = new(etcd, subject);
        SeededRandom random = new(seed);
        RandomRequests requests = new(random);
        HashSet<string> unchanged = [.. Counted];
        Dictionary<string, double>[] before = await Task.WhenAll(CountsAsync(http, etcd), CountsAsync(http, subject));
        long compacted = 0;
        for (int step = 0; step < steps; step++)
        {
            pair.Place = $"seed {seed}, step {step}";
            requests.Revision = pair.Revision;
            compacted = await RandomHistoryTests.StepAsync(pair, requests, random, compacted);
            Dictionary<string, double>[] after = await Task.WhenAll(CountsAsync(http, etcd), CountsAsync(http, subject));
            foreach (string name in ComparableAfter(pair))
            {
                double expected = after[0][name] - before[0][name];
                double actual = after[1][name] - before[1][name];
                if (expected != actual)
                    Assert.Fail($"{pair.Place}: {name} grew by {actual}, and in etcd by {expected}: {pair.Last}");
                if (expected != 0)
                    unchanged.Remove(name);
            }

            before = after;
        }

        Assert.Empty(unchanged);
    }

    /// <summary>
    /// A put that keeps its value or lease is checked with a read. Whether a refused transaction gets that far depends on the order of the checks:
    /// 3.5 looks at all puts first, while 3.7 and Tenet take one operation after the other.
    /// </summary>
    private static IEnumerable<string> ComparableAfter(ServerPair pair) =>
        pair.Last is (TxnRequest refused, true) && ChecksWithRead(refused) ? Counted.Except(["etcd_mvcc_range_total", "etcd_mvcc_txn_total"]) : Counted;

    private static bool ChecksWithRead(TxnRequest? transaction) => transaction is not null && transaction.Success.Concat(transaction.Failure)
        .Any(static operation => operation.RequestPut is { IgnoreValue: true } or { IgnoreLease: true } || ChecksWithRead(operation.RequestTxn));

    private static async Task<Dictionary<string, double>> CountsAsync(HttpClient http, ServerProcess server)
    {
        string page = await http.GetStringAsync($"http://{server.Endpoint}/metrics");
        return page.Split('\n')
            .Select(static line => line.Split(' ', 2))
            .Where(static words => Counted.Contains(words[0]))
            .ToDictionary(static words => words[0], static words => double.Parse(words[1], CultureInfo.InvariantCulture));
    }

    private static async Task<string> ClusterPagesAsync(string programs)
    {
        string pages = "";
        await Cluster.RunAsync(ClusterSettings.SmallSnapshots, Composition.Programs(programs), async cluster =>
        {
            ClusterMember leader = await cluster.LeaderAsync();
            ClusterMember follower = cluster.Members.First(member => member != leader);
            await Cluster.StopAsync(follower);
            await Services.FillAsync(leader, "without-one", 200);
            await follower.RestartAsync();
            await cluster.ConvergedAsync();
            ClusterMember learner = await cluster.AddAsync(Composition.Programs(programs)[0], learner: true);
            await Cluster.PromoteAsync(learner, leader);
            await cluster.ConvergedAsync();
            foreach (ClusterMember member in cluster.Members)
                pages += await PageAsync(member.ClientUrl["http://".Length..]);
        });
        return pages;
    }

    private static async Task WorkAsync(ServerProcess server, string snapshot)
    {
        async Task RunAsync(params string[] arguments) => await Tool.RunAsync(Binaries.Etcdctl, ["--endpoints", server.Endpoint, "--command-timeout", "30s", .. arguments]);

        for (int i = 0; i < 15; i++)
            await server.Client.PutAsync($"k{i}", "v");
        await RunAsync("get", "k1");
        await RunAsync("del", "k2");
        await Tool.RunAsync(Binaries.Etcdctl, ["--endpoints", server.Endpoint, "txn"], "mod(\"k1\") > \"0\"\n\nput k1 x\nput k3 y\n\n\n");
        await server.Client.GrantAsync(77, 100);
        await RunAsync("put", "leased", "v", "--lease=4d");
        await RunAsync("lease", "keep-alive", "--once", "4d");
        await RunAsync("lease", "revoke", "4d");
        await RunAsync("lease", "revoke", "4d");
        await server.Client.CompactAsync(5);
        await RunAsync("get", "k1", "--rev=1");
        await RunAsync("endpoint", "hashkv");
        await RunAsync("endpoint", "health");
        await RunAsync("alarm", "list");
        await RunAsync("member", "list");
        await RunAsync("move-leader", "1");
        await RunAsync("defrag");
        await RunAsync("snapshot", "save", snapshot);
        await RunAsync("lock", "held", "true");
        foreach (string path in new[] { "/health", "/readyz?verbose", "/livez", "/version" })
            await PageAsync(server.Endpoint, path);
    }

    private static async Task<string> PageAsync(string endpoint, string path = "/metrics")
    {
        using HttpClient http = new();
        return await http.GetStringAsync($"http://{endpoint}{path}");
    }

    private static void Compare(string etcdPage, string tenetPage)
    {
        Dictionary<string, Family> etcd = Read(etcdPage);
        Dictionary<string, Family> tenet = Read(tenetPage);
        List<string> differences = [];
        foreach ((string name, Family expected) in etcd.Where(family => !family.Key.StartsWith("go_", StringComparison.Ordinal) && !Accepted.ContainsKey(family.Key)))
        {
            if (!tenet.TryGetValue(name, out Family? actual))
                differences.Add($"{name} is missing");
            else if (actual.Describe() != expected.Describe())
                differences.Add($"{name}: etcd {expected.Describe()}, Tenet {actual.Describe()}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
        Assert.True(etcd.Count > 80, $"etcd showed {etcd.Count} families only");
    }

    private static Dictionary<string, Family> Read(string page)
    {
        Dictionary<string, Family> families = [];
        Family? current = null;
        foreach (string line in page.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.StartsWith("# TYPE ", StringComparison.Ordinal))
            {
                string[] words = line.Split(' ');
                if (!families.TryGetValue(words[2], out current))
                    families[words[2]] = current = new Family(words[3]);
            }
            else if (line[0] != '#')
            {
                foreach (Match label in Label().Matches(line))
                {
                    if (label.Groups[1].Value == "le")
                        current!.Bounds.Add(label.Groups[2].Value);
                    else
                        current!.Labels.Add(label.Groups[1].Value);
                }
            }
        }

        return families;
    }

    [GeneratedRegex("([A-Za-z_]+)=\"([^\"]*)\"")]
    private static partial Regex Label();

    private sealed record Family(string Type)
    {
        public SortedSet<string> Labels { get; } = new(StringComparer.Ordinal);

        public SortedSet<string> Bounds { get; } = new(StringComparer.Ordinal);

        public string Describe() => $"{Type} {{{string.Join(',', Labels)}}} [{string.Join(' ', Bounds)}]";
    }
}
