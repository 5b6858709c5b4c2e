using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Setup;

namespace Tenet.Interop.Tests.Findings;

/// <summary>States in which <c>endpoint health</c> gives the wrong idea.</summary>
[Trait("Run", "Long")]
public sealed class DailyFindingTests : IDisposable
{
    private static readonly ServerBinary Current = Binaries.Built("tenet");

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [LinuxFact]
    public Task A_standby_is_sound_until_its_link_is_cut() => Cluster.RunAsync(new() { Relays = true }, [Current], async cluster =>
    {
        ClusterMember standby = await cluster.AddAsync(Current, learner: true);
        await Cluster.StopAsync(standby);
        await standby.RestartAsync("--standby");
        Observer observer = Observer.At(standby.ClientUrl);
        Assert.Equal(["leader", "standby"], Observer.Column(await observer.SeesOnlyAsync(), "role"));

        cluster.Links.Isolate(standby.Name, ["m1"]);
        await observer.SeesAsync("warning peer-unreachable", "warning member-cut-off");
        await observer.SeesAsync("warning standby-lags");
        cluster.Links.Heal();
        await observer.SeesOnlyAsync();

        await cluster.Members[0].Program.KillAsync();
        await observer.SeesAsync("critical no-leader", "critical member-silent");
    });

    [LinuxFact]
    public async Task A_certificate_runs_out_and_its_first_replacement_is_unusable()
    {
        using TestAuthority ca = new(_scratch.Path);
        TestPair pair = Issue(TimeSpan.FromDays(8));
        string url = $"https://127.0.0.1:{Ports.Next()}";
        await using ServerProcess server = await ServerProcess.StartAsync(
            Current, _scratch["data"], $"--listen-client-urls={url}", $"--advertise-client-urls={url}", $"--cert-file={pair.CertFile}", $"--key-file={pair.KeyFile}");
        Observer observer = Observer.At(url, $"--cacert={ca.File}");
        await observer.SeesOnlyAsync();
        Issue(TimeSpan.FromMinutes(10));
        await observer.SeesOnlyAsync("critical certificate-expires");
        await File.WriteAllTextAsync(pair.CertFile, "no certificate");
        await observer.SeesOnlyAsync("critical certificate-expires", "warning certificate-reload-failing");
        Issue(TimeSpan.FromMinutes(-1));
        Assert.Contains("expired", Observer.Column(await observer.SeesOnlyAsync("unknown cannot-tell"), "error")[0]);
        Issue(TimeSpan.FromDays(8));
        await observer.SeesOnlyAsync();

        TestPair Issue(TimeSpan left) => ca.Issue("server", "server", DateTimeOffset.UtcNow.AddDays(-8), DateTimeOffset.UtcNow + left, "127.0.0.1");
    }

    [LinuxFact]
    public async Task A_caller_learns_that_its_own_certificate_has_expired()
    {
        using TestAuthority ca = new(_scratch.Path);
        TestPair pair = ca.Issue("server", "server", "127.0.0.1");
        TestPair expired = ca.Issue("user", "user", DateTimeOffset.UtcNow.AddDays(-8), DateTimeOffset.UtcNow.AddMinutes(-1));
        string url = $"https://127.0.0.1:{Ports.Next()}";
        await using ServerProcess server = await ServerProcess.StartAsync(
            Current, _scratch["data"], $"--listen-client-urls={url}", $"--advertise-client-urls={url}", $"--cert-file={pair.CertFile}", $"--key-file={pair.KeyFile}",
            $"--trusted-ca-file={ca.File}", "--client-cert-auth");
        JsonNode status = await Observer.At(url, $"--cacert={ca.File}", $"--cert={expired.CertFile}", $"--key={expired.KeyFile}").SeesOnlyAsync("unknown cannot-tell");
        Assert.Contains($"{expired.CertFile} has expired", Observer.Column(status, "error")[0]);
    }

    [LinuxFact]
    public async Task The_remedies_for_a_full_prefix_an_expired_user_a_blocked_audit_log_and_a_lost_machine_work()
    {
        await using Installed first = new("n1");
        await using Installed standby = new("n2");
        LogFolder logs = new(_scratch["logs"]);
        string token = await first.ServeAsync("init", logs.Flag);
        await standby.ServeAsync("join", token, "--standby", $"--audit-log={_scratch["other.log"]}");
        Observer root = new(first.TryControlAsync);

        await root.RunsAsync("quota", "set", "/app/", "--keys=1");
        await root.RunsAsync("put", "/app/a", "1");
        Assert.Contains("prefix quota exceeded", (await first.TryControlAsync("put", "/app/b", "1")).Errors);
        await root.RunsAsync("user", "issue", "app", "--prefix=/app/", "--valid-for=1s", "--output", _scratch["app"]);
        JsonNode status = await root.SeesOnlyAsync("critical prefix-full", "warning user-certificate-expires");
        await Eventually.TrueAsync("ca status marks the user", async _ => (await root.RunsAsync("ca", "status")).Contains("app (expired)", StringComparison.Ordinal));
        await root.FollowsAsync(status, "prefix-full", 0, "10");
        await root.FollowsAsync(status, "user-certificate-expires", 0, "--valid-for=30d", "--output", _scratch["app"]);
        await root.SeesOnlyAsync("info prefix-refused-writes");

        logs.Block();
        await Eventually.TrueAsync("writes are refused", async _ => (await first.TryControlAsync("put", "a", "1")).ExitCode != 0);
        await root.SeesAsync("critical audit-log-blocked");
        await first.TryControlAsync("status", "--bundle", _scratch["bundle"]);
        Assert.DoesNotContain("details_error", await File.ReadAllTextAsync(_scratch["bundle"]));
        logs.Unblock();
        await root.SeesWellAsync();

        await standby.Member!.KillAsync();
        status = await new Observer(standby.TryControlAsync).SeesAsync("warning member-silent");
        Assert.Equal(["leader", "standby"], Observer.Column(status, "role"));
        await root.FollowsAsync(status, "member-silent");
        await root.SeesWellAsync();
    }

    [LinuxFact]
    public async Task A_bundle_has_settings_metrics_and_events_but_no_planted_secret()
    {
        using TestAuthority ca = new(_scratch.Path);
        TestPair pair = ca.Issue("peer", "peer", "127.0.0.1");
        await File.WriteAllTextAsync(_scratch["planted-key"], "planted-key-of-tokens");
        string[] flags = ["--discovery-user=planted", $"--auth-token=jwt,sign-method=HS256,priv-key={_scratch["planted-key"]}", $"--key-file={pair.KeyFile}", $"--cert-file={pair.CertFile}"];
        Dictionary<string, string> variables = new()
        {
            ["ETCD_DISCOVERY_PASSWORD"] = "planted",
            ["ETCD_CLUSTER_NAME"] = "http://me:planted@127.0.0.1/wiki?key=planted",
            ["AWS_SECRET_ACCESS_KEY"] = "planted",
        };
        await Cluster.RunAsync(new() { Token = "planted", TenetFlags = flags }, [Current with { Variables = variables }], async cluster =>
        {
            Observer stranger = Observer.Of(cluster);
            await stranger.RunsAsync("put", "/planted/key", "planted");
            await stranger.RunsAsync("status", "--bundle", _scratch["open"]);
            await stranger.RunsAsync("user", "add", "root:planted");
            await stranger.RunsAsync("auth", "enable");
            await Observer.Of(cluster, "--user=root:planted").RunsAsync("status", "--bundle", _scratch["guarded"]);
        });

        string[] wanted = ["heartbeat-interval=100", "discovery-password=***", "cluster-name=http://127.0.0.1/wiki", "etcd_server_has_leader 1", "m1 leads in term"];
        string[] secrets = ["planted", "$2a$", "eyJhbGci", File.ReadLines(pair.KeyFile).ElementAt(1)];
        foreach (string bundle in new[] { _scratch["open"], _scratch["guarded"] }.Select(File.ReadAllText))
        {
            Assert.All(wanted, text => Assert.Contains(text, bundle));
            Assert.All(secrets, text => Assert.DoesNotContain(text, bundle));
        }
    }
}
