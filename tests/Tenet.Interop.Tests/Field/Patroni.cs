using System.Text.Json;
using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Field;

/// <summary>Patroni with PostgreSQL. It uses the JSON gateway over HTTPS with HTTP/1.1, logs in with a password, and holds its lock with a lease.</summary>
internal sealed class Patroni(Site site, FieldCluster cluster, int nodeCount) : IFieldProgram
{
    public const string User = "patroni";
    public const string Prefix = "/service/";

    private const string Program = "/usr/bin/patroni";
    private const string Versions = "/usr/lib/postgresql";

    /// <summary>What the primary's Patroni logs each time it has renewed its lock.</summary>
    private const string Renewed = "the leader with the lock";

    /// <summary>PostgreSQL refuses to run as root.</summary>
    private static readonly string[] AsDatabaseUser = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"] : [];

    // The gateway refuses certificates with a common name while authentication is on, unless it takes the user from them.
    // Short tokens need that, because Patroni 3.0 does not log in again for a keep-alive.
    private readonly TestPair _pair = site.Issue(User, commonName: site.HasShortTokens ? User : "");
    private readonly List<(RunningProgram Program, int Port)> _nodes = [];

    public static string[] Needs => [Program, Versions, "/usr/lib/python3/dist-packages/etcd"];

    private static string Tools => Directory.GetDirectories(Versions).Select(static version => $"{version}/bin").Order().Last(static tools => File.Exists($"{tools}/postgres"));

    public async Task StartAsync()
    {
        // The first node is the primary before the next one starts.
        await StartNodeAsync("pg1");
        await WorksAsync();
        for (int number = 2; number <= nodeCount; number++)
            await StartNodeAsync($"pg{number}");
        await CheckAsync();
    }

    /// <summary>Waits for two more renewals, because the first may have been made before this call.</summary>
    public Task WorksAsync()
    {
        int wanted = Renewals() + 2;
        return Eventually.TrueAsync("Patroni renews its lock", _ =>
        {
            Assert.DoesNotContain(_nodes, static node => node.Program.HasExited);
            return Task.FromResult(Renewals() >= wanted);
        }, Site.WaitMax);
    }

    /// <summary>One node is the primary, and all others follow it.</summary>
    public Task CheckAsync() => Eventually.TrueAsync("PostgreSQL has one primary", async complaint =>
    {
        string[] recovering = await Task.WhenAll(_nodes.Select(node => QueryAsync(node.Port, "select pg_is_in_recovery()")));
        return recovering.Order().SequenceEqual(["f", .. Enumerable.Repeat("t", nodeCount - 1)]) || complaint.Note(string.Join(", ", recovering));
    }, Site.WaitMax);

    /// <summary>Demands that the primary keeps its lock and its process while something happens.</summary>
    public async Task KeepsPrimaryAsync(Func<Task> meanwhile)
    {
        string before = await PrimaryAsync();
        await meanwhile();
        await WorksAsync();
        Assert.Equal(before, await PrimaryAsync());
    }

    private async Task<string> QueryAsync(int port, string query)
    {
        ToolResult result = await site.Clients.RunAsync($"{Tools}/psql", ["--no-psqlrc", "-At", "--host=127.0.0.1", $"--port={port}", "--username=postgres", $"--command={query}"]);
        return (result.Output + result.Errors).Trim();
    }

    private int Renewals() => _nodes.Sum(static node => node.Program.Log.Split(Renewed).Length - 1);

    /// <summary>Changes if the lock is lost or PostgreSQL is demoted, however briefly: a demotion restarts it.</summary>
    private async Task<string> PrimaryAsync()
    {
        JsonNode held = JsonNode.Parse(await cluster.EtcdctlAsync("get", $"{Prefix}field/leader", "--write-out=json"))!;
        string started = await QueryAsync(_nodes[0].Port, "select 'primary since ' || pg_postmaster_start_time() where not pg_is_in_recovery()");
        Assert.StartsWith("primary since", started, StringComparison.Ordinal);
        return $"{started}, lock of revision {(long)held["kvs"]![0]!["create_revision"]!}";
    }

    private async Task StartNodeAsync(string name)
    {
        string home = Directory.CreateDirectory(site[name]).FullName;
        int port = Ports.Next();
        await File.WriteAllTextAsync($"{home}/patroni.yml", JsonSerializer.Serialize(Configuration(name, home, port)));
        if (Environment.IsPrivilegedProcess)
            Assert.Equal("", (await Tool.RunAsync("chown", ["-R", "postgres:", home, _pair.CertFile, _pair.KeyFile, site.RootCa])).Errors);

        string[] inHome = [$"--chdir={home}", $"HOME={home}", .. AsDatabaseUser];
        RunningProgram patroni = site.Start(name, "env", [.. inHome, Program, "patroni.yml"]);
        _nodes.Add((patroni, port));
        site.AtEnd(async () =>
        {
            // PostgreSQL outlives a Patroni that is killed, so Patroni gets time to stop it.
            if (!patroni.HasExited)
                await Tool.SignalAsync(patroni.Id, "TERM");
            if (await Task.WhenAny(patroni.Exit, Task.Delay(Eventually.Limit)) != patroni.Exit)
                await Tool.SignalAsync(patroni.Id, "KILL");
            await Tool.RunAsync("env", [.. inHome, $"{Tools}/pg_ctl", "stop", "--mode=immediate", "--pgdata=data"]);
        });
    }

    private object Configuration(string name, string home, int port)
    {
        string api = $"127.0.0.1:{Ports.Next()}";
        return new
        {
            scope = "field",
            name,
            restapi = new { listen = api, connect_address = api },
            watchdog = new { mode = "off" },

            // Patroni stores its tags, and gets them back through its watch.
            tags = new { note = site.LargeValue ?? "small" },
            etcd3 = new
            {
                hosts = cluster.Members.Select(static member => member.Address),
                protocol = "https",
                cacert = site.RootCa,
                cert = _pair.CertFile,
                key = _pair.KeyFile,
                username = site.HasShortTokens ? null : User,
                password = site.HasShortTokens ? null : FieldCluster.Password,

                // Otherwise Patroni asks for the list of members before it logs in, which is refused.
                use_proxies = true,
            },
            bootstrap = new
            {
                // TTL and timeout are the defaults. The short loop makes Patroni meet every restart.
                dcs = new { ttl = 30, retry_timeout = 10, loop_wait = 1 },
                initdb = (string[])["no-sync", "no-locale"],
            },
            postgresql = new
            {
                listen = $"127.0.0.1:{port}",
                connect_address = $"127.0.0.1:{port}",
                data_dir = $"{home}/data",
                bin_dir = Tools,
                pgpass = $"{home}/pgpass",
                pg_hba = (string[])["local all all trust", "host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                basebackup = (object[])["no-sync", new { checkpoint = "fast" }],
                parameters = new { unix_socket_directories = home, shared_buffers = "16MB", fsync = "off" },
                authentication = new { superuser = new { username = "postgres" }, replication = new { username = "replicator" } },
            },
        };
    }
}
