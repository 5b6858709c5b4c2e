using Tenet.App.CommandLine;
using Tenet.Hosting;
using Tenet.Hosting.Settings;
using Tenet.Server;

namespace Tenet.App.Tests;

public sealed class ConfigurationFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("cluster-version: 3.6", "3.6")]
    [InlineData("cluster-version: '3.7'", "3.7")]
    [InlineData("cluster-version: ''", null)]
    public void The_cluster_version_is_a_number_or_a_text(string file, string? expected) =>
        Assert.Equal(expected, Configuration.Options(Read(file)).ClusterVersion?.ToString());

    [Fact]
    public void A_wrong_cluster_version_is_refused_with_the_right_ones() =>
        Assert.Contains("use one of 3.5, 3.6, 3.7", Assert.Throws<FlagsRefusedException>(() => Read("cluster-version: 3.6.0")).Message, StringComparison.Ordinal);

    [Fact]
    public void Keys_that_only_3_6_has_take_effect()
    {
        TenetOptions options = Configuration.Options(Read("""
            experimental-warning-unary-request-duration: 500000000
            experimental-peer-skip-client-san-verification: true
            """));
        Assert.Equal(TimeSpan.FromMilliseconds(500), options.Member.WarningUnaryRequestDuration);
        Assert.True(options.PeerTls.SkipClientSanVerification);
    }

    [Fact]
    public void Keys_are_flag_names_and_maps_hold_the_rest()
    {
        FlagValues flags = Read("""
            name: one
            snapshot-count: 0x10
            pre-vote: off
            heartbeat-interval: 1_00
            grpc-keepalive-interval: 7200000000000
            auto-compaction-retention: 1
            listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
            log-outputs: [stderr, /tmp/x.log]
            wal-dir:
            client-transport-security:
              cert-file: c.pem
              client-cert-auth: true
              allowed-hostname: [a, b]
            peer-transport-security:
              trusted-ca-file: ca.pem
              allowed-cn: [one]
              skip-client-san-verification: yes
            socket-options: {reuse-port: true}
            enable-pprof: true
            memory-mlock: true
            discovery-config:
              token: t
              client:
                endpoints: [h:1, h:2]
                dial-timeout: 1000000000
                secure: {cacert: x, insecure-transport: false}
                auth: {username: u, password: p}
            """);
        Assert.Equal("one", flags.Text("name"));
        Assert.Equal(16ul, flags.Unsigned("snapshot-count"));
        Assert.False(flags.Switch("pre-vote"));
        Assert.Equal(100ul, flags.Unsigned("heartbeat-interval"));
        Assert.Equal(TimeSpan.FromHours(2), flags.Duration("grpc-keepalive-interval"));
        Assert.Equal("1", flags.Text("auto-compaction-retention"));
        Assert.Equal(2, flags.Urls("listen-client-urls").Count);
        Assert.Equal("stderr,/tmp/x.log", flags.Text("log-outputs"));
        Assert.False(flags.IsGiven("wal-dir"));
        Assert.Equal("c.pem", flags.Text("cert-file"));
        Assert.True(flags.Switch("client-cert-auth"));
        Assert.Equal("a,b", flags.Text("client-cert-allowed-hostname"));
        Assert.Equal("ca.pem", flags.Text("peer-trusted-ca-file"));
        Assert.Equal("one", flags.Text("peer-cert-allowed-cn"));
        Assert.True(flags.Switch("peer-skip-client-san-verification"));
        Assert.True(flags.Switch("socket-reuse-port"));
        Assert.True(flags.Switch("enable-pprof"));
        Assert.True(flags.Switch("memory-mlock"));
        Assert.Equal("t", flags.Text("discovery-token"));
        Assert.Equal("h:1,h:2", flags.Text("discovery-endpoints"));
        Assert.Equal(TimeSpan.FromSeconds(1), flags.Duration("discovery-dial-timeout"));
        Assert.Equal("x", flags.Text("discovery-cacert"));
        Assert.False(flags.Switch("discovery-insecure-transport"));
        Assert.Equal("u", flags.Text("discovery-user"));
    }

    [Fact]
    public void Json_is_read_as_well_and_case_does_not_matter()
    {
        FlagValues flags = Read("""{"Name": "one", "snapshot-count": 7, "peer-transport-security": {"auto-tls": true}, "log-outputs": ["stdout"], "wal-dir": null}""");
        Assert.Equal("one", flags.Text("name"));
        Assert.Equal(7ul, flags.Unsigned("snapshot-count"));
        Assert.True(flags.Switch("peer-auto-tls"));
    }

    [Fact]
    public void A_file_written_for_etcd_3_5_is_taken()
    {
        FlagValues flags = Read("""
            name: 'default'
            data-dir:
            snapshot-count: 10000
            cors:
            discovery:
            discovery-fallback: 'proxy'
            discovery-proxy:
            discovery-srv:
            initial-cluster:
            initial-cluster-state: 'new'
            strict-reconfig-check: false
            enable-v2: false
            proxy: 'off'
            proxy-failure-wait: 5000
            experimental-initial-corrupt-check: false
            experimental-corrupt-check-time: 60000000000
            experimental-snapshot-catch-up-entries: 9
            client-transport-security:
              cert-file:
              client-cert-auth: false
            force-new-cluster: false
            """);
        MemberOptions member = Configuration.Options(flags).Member;
        Assert.False(member.StrictReconfigCheck);
        Assert.False(member.InitialCorruptCheck);
        Assert.Equal(TimeSpan.FromMinutes(1), member.CorruptCheckTime);
        Assert.Equal(9ul, member.SnapshotCatchUpEntries);
    }

    [Fact]
    public void In_a_file_listen_urls_without_advertised_ones_keep_the_default()
    {
        TenetOptions options = Configuration.Options(Read("name: one\nlisten-client-urls: http://127.0.0.1:1\ninitial-cluster: default=http://localhost:2380\n"));
        Assert.Equal(["http://localhost:2379"], options.Member.AdvertiseClientUrls);
        Assert.Equal("one", Assert.Single(options.Member.InitialCluster).Name);
    }

    [Theory]
    [InlineData("", "default")]
    [InlineData("# nothing\n", "default")]
    [InlineData("---\nname: x\n", "x")]
    public void An_empty_file_leaves_the_defaults(string text, string name) => Assert.Equal(name, Read(text).Text("name"));

    [Theory]
    [InlineData("snapshot-cuont: 1", "line 1: unknown key \"snapshot-cuont\" (did you mean snapshot-count?)")]
    [InlineData("name: x\nheartbeat: 1", "line 2: unknown key \"heartbeat\"")]
    [InlineData("cert-file: x", "unknown key \"cert-file\" (use client-transport-security.cert-file)")]
    [InlineData("discovery-token: x", "(use discovery-config.token)")]
    [InlineData("config-file: x", "(this setting exists as a flag only)")]
    [InlineData("peer-transport-security: {cert-flie: x}", "unknown key \"peer-transport-security.cert-flie\" (did you mean peer-transport-security.cert-file?)")]
    [InlineData("peer-transport-security: 5", "peer-transport-security must contain keys and values")]
    [InlineData("- name", "the file must consist of keys and values")]
    [InlineData("heartbeat-interval: abc", "heartbeat-interval must be a whole number")]
    [InlineData("heartbeat-interval: '100'", "heartbeat-interval must be a whole number, without quotes")]
    [InlineData("heartbeat-interval: -1", "invalid value \"-1\" for heartbeat-interval: parse error")]
    [InlineData("pre-vote: 'true'", "pre-vote must be true or false, without quotes")]
    [InlineData("backup-retention: 7w", "line 1: backup-retention must be a duration such as 500ms, 10s, 5m, 12h or 30d")]
    [InlineData("backup-retention: '168'", "backup-retention must be a duration")]
    [InlineData("log-outputs: {a: b}", "log-outputs must be a list")]
    [InlineData("name: [a]", "name must be a single text")]
    [InlineData("name: [a", ", line 2: While parsing")]
    [InlineData("discovery-config: {client: {secure: {server-name: x}}}", "discovery-config.client.secure.server-name is not supported with this value")]
    [InlineData("initial-cluster-state: x", "unexpected clusterState \"x\"")]
    [InlineData("listen-peer-urls: foo", "unexpected error setting up listen-peer-urls: URL scheme must be http, https, unix, or unixs: foo")]
    public void An_unknown_setting_is_refused_with_its_place_and_help(string text, string problem)
    {
        FlagsRefusedException refused = Assert.Throws<FlagsRefusedException>(() => Read(text));
        Assert.Contains(problem, refused.Message);
        Assert.DoesNotContain('\n', refused.Message);
    }

    [Theory]
    [InlineData("168h")]
    [InlineData("'167h60m'")]
    [InlineData("604800000000000")]
    public void A_duration_has_a_unit_or_is_nanoseconds(string week)
    {
        FlagValues flags = Read($"backup-retention: {week}");
        Assert.Equal(TimeSpan.FromDays(7), Configuration.Options(flags).Member.ArchiveRetention);
        Assert.Empty(flags.Notes);
    }

    [Fact]
    public void A_number_that_seems_to_lack_its_unit_gets_a_warning() =>
        Assert.EndsWith("line 1: backup-retention is 168 nanoseconds (add a unit, such as 168s or 168h)", Assert.Single(Read("backup-retention: 168").Notes));

    [Fact]
    public void The_file_takes_each_value_as_the_flag_spells_it()
    {
        // YAML itself needs quotes around a text that begins with * or {.
        foreach (ConfigurationKey key in ConfigurationKeys.Top.Where(static key => key.Flag is { Default: [not ('*' or '{'), ..] }))
            Assert.True(Read($"{key.Name}: {key.Flag!.Default}").IsGiven(key.Flag.Name), key.Name);
        FlagValues flags = Read("log-outputs: stderr,a.log\nclient-crl-file: revoked.crl");
        Assert.Equal(("stderr,a.log", "revoked.crl"), (flags.Text("log-outputs"), flags.Text("client-crl-file")));
    }

    [Fact]
    public void All_faults_of_a_file_are_told_at_once()
    {
        File.WriteAllText(_path, """
            snapshot-cuont: 5
            heartbeat-interval: 900
            pre-vote: maybe
            client-transport-security: {cert-flie: x}
            auto-compaction-mode: never
            log-level: loud
            quota-backend-bytes: 8G
            """);
        FlagValues flags = new() { AreFromFile = true };
        ConfigurationFile.Read(_path, flags);
        string[] told = Assert.Throws<FlagsRefusedException>(() => Configuration.Log(flags)).Message.Split("; ");
        Assert.Equal(told, Assert.Throws<FlagsRefusedException>(() => Configuration.Options(flags)).Message.Split("; "));
        Assert.Equal(
            [
                "line 1: unknown key \"snapshot-cuont\" (did you mean snapshot-count?)",
                "line 3: pre-vote must be true or false, without quotes",
                "line 4: unknown key \"client-transport-security.cert-flie\" (did you mean client-transport-security.cert-file?)",
                "line 7: quota-backend-bytes must be a whole number, without quotes",
                "unrecognized level: \"loud\"",
                "--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[900ms]",
                "unknown auto-compaction-mode \"never\"",
            ],
            told.Select(one => one.Replace(_path + ", ", "", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_value_that_was_refused_causes_no_second_fault()
    {
        FlagsRefusedException refused = Assert.Throws<FlagsRefusedException>(() => Read("heartbeat-interval: 900\nelection-timeout: 5s"));
        Assert.DoesNotContain("at least as 5 times", refused.Message);
    }

    [Fact]
    public void Settings_of_older_etcds_are_passed_over_with_a_warning()
    {
        FlagValues flags = Read("debug: false\nenable-v2: true\npeer-transport-security: {peer-client-cert-auth: true}\nsnapshot-cuont:\nx-own: [1]\n");
        RecordingLog log = new();
        StartWarnings.Write(flags, log);
        Assert.Contains("Warn --enable-v2 is a flag of etcd 3.5 and has no effect: The v2 API is not supported.", log.Lines);
        Assert.Contains($"Warn {_path}, line 1: debug has no effect (use log-level)", log.Lines);
        Assert.Contains($"Warn {_path}, line 3: peer-transport-security.peer-client-cert-auth has no effect (use client-cert-auth)", log.Lines);
        Assert.Contains($"Warn {_path}, line 4: snapshot-cuont has no effect (did you mean snapshot-count?)", log.Lines);
        Assert.DoesNotContain(log.Lines, static line => line.Contains("x-own", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_flag_with_a_key_has_one_place()
    {
        List<string> found = [];
        Collect(ConfigurationKeys.Top, found);
        string[] twice = [.. found.GroupBy(name => name).Where(group => group.Count() > 1).Select(group => group.Key)];
        // Its key of etcd 3.5 is spelt otherwise.
        Assert.Equal(["experimental-snapshot-catchup-entries"], twice);
        string[] without = [.. FlagTable.Groups.SelectMany(group => group.Flags).Select(flag => flag.Name).Except(found).Order(StringComparer.Ordinal)];
        Assert.Equal(["config-file", "help", "version"], without);
    }

    private static void Collect(IEnumerable<ConfigurationKey> keys, List<string> flags)
    {
        foreach (ConfigurationKey key in keys)
        {
            if (key.Flag is not null)
                flags.Add(key.Flag.Name);
            Collect(key.Below, flags);
        }
    }

    private FlagValues Read(string text)
    {
        File.WriteAllText(_path, text);
        FlagValues flags = new() { AreFromFile = true };
        ConfigurationFile.Read(_path, flags);
        return FlagsRefusedException.Of(flags.Refusals) is { } refused ? throw refused : flags;
    }
}
