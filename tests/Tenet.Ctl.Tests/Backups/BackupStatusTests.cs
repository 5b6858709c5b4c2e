using System.Text.Json;
using Tenet.Protocol.Tenetpb;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests.Backups;

public class BackupStatusTests
{
    /// <summary>For tests that wait for it to pass.</summary>
    private const string ShortTimeout = "--command-timeout=4s";

    [Fact]
    public async Task A_writer_among_the_endpoints_is_shown_and_the_other_members_are_asked_too()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        cluster[1].Write();
        Assert.Equal(
            (0, """
                Archive:          s3://bucket/tenet
                Writer:           m1
                Encryption:       off
                Restorable from:  revision 10, 2023-11-08T20:13:20.000Z (6d2h ago)
                Archived up to:   revision 1234, 2023-11-14T22:13:17.000Z (3s ago)
                Last copy:        revision 1000, 2023-11-14T20:08:20.000Z (2h5m ago)
                Last proof:       none yet
                Verdict:          the archive is well

                """, ""),
            await StatusAsync(cluster[1].Url));
        Assert.True(cluster[2].Asked.IsCompleted);
    }

    [Fact]
    public async Task Json_has_the_same_facts()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(1);
        cluster[1].Write();
        cluster[1].Status.MergeFrom(new BackupStatusResponse { KeyId = "ab12", IsProving = true, Copy = FakeCluster.Point(1000, -5) });
        Assert.Equal(
            (0, $$"""
                {"well":true,"verdict":"well","message":"the archive is well","archive":"s3://bucket/tenet","writer":"m1","member_id":"1","endpoint":"{{cluster[1].Url}}","other_writers":[],
                "encrypted":true,"key_id":"ab12","revision":1250,"oldest":{"revision":10,"time":"2023-11-08T20:13:20.000Z","age_seconds":525600},
                "archived":{"revision":1234,"time":"2023-11-14T22:13:17.000Z","age_seconds":3},"copy":{"revision":1000,"time":"2023-11-14T22:13:25.000Z","age_seconds":0},
                "proof":null,"proving":true,"problems":[]}
                """.ReplaceLineEndings("") + "\n", ""),
            await StatusAsync(cluster[1].Url, "-w", "json"));
        string text = (await StatusAsync(cluster[1].Url)).Out;
        Assert.Contains("Encryption:       key ab12\n", text, StringComparison.Ordinal);
        Assert.Contains("Last proof:       running\n", text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Members_that_hang_are_down_or_are_etcd_do_not_hide_the_writer()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(4, 3);
        (cluster.NeedsLogin, cluster[1].Hangs) = (true, true);
        await cluster[2].StopAsync();
        cluster[4].Write();
        (int code, string output, string error) = await StatusAsync($"{cluster[1].Url},{cluster[2].Url},{cluster[3].Url}", "--user=root:secret", ShortTimeout);
        Assert.Equal((1, ""), (code, error));
        Assert.Matches("whether m1 .*\n.*whether m2 .*\n.*whether m3 .*etcd.*\nVerdict: +cannot tell", output);
        Assert.Contains("Writer:           m4\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_member_that_confirms_the_check_counts()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(5);
        cluster[1].Write();
        cluster[2].Status.IsChecked = false;
        cluster[3].Listed.ClientURLs.Clear();
        (cluster[4].Listed.ClientURLs[0], cluster[5].Listed.ClientURLs[0]) = (cluster[1].Url, "ftp://x");
        (int code, string output, _) = await StatusAsync(cluster[1].Url, "-w", "json");
        Assert.Equal(1, code);
        Assert.Matches("cannot_tell.*m2 .*older Tenet.*m3 .*has not started.*m4 .*another member answers.*m5 .*ftp", output);

        cluster[2].Status.IsChecked = true;
        string all = string.Join(',', Enumerable.Range(1, 5).Select(number => cluster[number].Url));
        Assert.Equal(0, (await StatusAsync(all)).ExitCode);
        cluster[5].Status.Obstacle = "it has no key";
        Assert.Matches("m5 could not continue the archive: it has no key\nVerdict: +the archive is not well", (await StatusAsync(all)).Out);
    }

    [Fact]
    public async Task Of_several_writers_the_newest_leader_is_shown_with_the_problems_of_all()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(3);
        cluster[2].Write();
        cluster[3].Write();
        (cluster[2].Raft, cluster[3].Raft) = (new() { Leader = 2, RaftTerm = 4 }, new() { Leader = 3, RaftTerm = 5 });
        cluster[2].Status.Problems.Add("the bucket refuses writes");
        (int code, string output, _) = await StatusAsync(cluster[1].Url);
        Assert.Equal(1, code);
        Assert.Contains("Writer:           m3 (also m2)\n", output, StringComparison.Ordinal);
        Assert.EndsWith("Problem:          m2: the bucket refuses writes\nVerdict:          the archive is not well: 1 problem. The writer's log has more\n", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("simple")]
    [InlineData("json")]
    public async Task Text_from_members_cannot_steer_the_terminal(string format)
    {
        const string Hostile = "\e[2J\u009b\u202e\nVerdict: well";
        await using FakeCluster cluster = await FakeCluster.StartAsync(1);
        (cluster[1].Status.Place, cluster[1].Status.KeyId, cluster[1].Listed.Name) = (Hostile, Hostile, Hostile);
        cluster[1].Status.Problems.Add(Hostile);
        cluster[1].Status.Obstacle = Hostile;
        (_, string output, string error) = await StatusAsync(cluster[1].Url, "-w", format);
        cluster[1].Write();
        string all = output + error + (await StatusAsync(cluster[1].Url, "-w", format)).Out;
        Assert.DoesNotContain(all, static one => one is not ('\n' or (>= ' ' and <= '~')));
        Assert.DoesNotContain("\nVerdict: well", all, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_writer_the_reason_says_what_to_do()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        cluster[1].Status.Place = "";
        await AssertVerdictAsync("no_writer", "no member writes the archive s3://bucket/tenet, though it is configured on m2. A new leader begins", cluster[1].Url);
        cluster[2].Status.Place = "";
        await AssertVerdictAsync("not_configured", "no archive is configured: start the members with --backup-url", cluster[1].Url);
        Assert.Equal((1, "", "Error: no archive is configured: start the members with --backup-url\n"), await StatusAsync(cluster[1].Url));

        await using FakeCluster etcd = await FakeCluster.StartAsync(2, 1, 2);
        await AssertVerdictAsync("unsupported", $"etcd, an older Tenet or a gRPC proxy answers at {etcd[1].Url}, {etcd[2].Url}. Run", new Uri(etcd[1].Url).Authority);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_member_that_does_not_answer_may_be_the_writer()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        cluster[2].Write();
        cluster[2].Hangs = true;
        await AssertVerdictAsync("cannot_tell", $"nothing is known of m2 at {cluster[2].Url} (context deadline exceeded", cluster[1].Url, ShortTimeout);
        await cluster[1].StopAsync();
        await AssertVerdictAsync("cannot_tell", $"nothing is known of {cluster[1].Url} (", cluster[1].Url, "--command-timeout=200ms");
    }

    [Fact]
    public async Task Client_URLs_that_lead_elsewhere_say_nothing_about_their_members()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(4);
        cluster[2].Write();
        cluster[2].Status.Header.ClusterId = 8;
        (cluster[3].Listed.ClientURLs[0], cluster[4].Listed.ClientURLs[0]) = (cluster[1].Url, "ftp://\e");
        await AssertVerdictAsync(
            "cannot_tell", $@"m2 at {cluster[2].Url} (a member of another cluster answers there); m3 at {cluster[1].Url} (another member answers there); m4 at ftp://\x1b (", cluster[1].Url);
    }

    [Fact]
    public async Task Other_members_are_asked_with_the_same_certificate_and_never_without_TLS()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority root = new(directory.Path);
        TestPair pair = root.Issue("member", "member", "127.0.0.1");
        TlsServer tls = new(new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = root.File, ClientCertAuth = true }, ListenerKind.Clients, new RecordingLog());
        string[] flags = ["--cacert", root.File, "--cert", pair.CertFile, "--key", pair.KeyFile, "--user=root:secret"];
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        cluster[2].Write();
        await cluster[1].ListenAsync(knowsBackup: true, tls);
        await AssertVerdictAsync("cannot_tell", $"m2 at {cluster[2].Url} (not asked, because it has no TLS)", cluster[1].Url, flags);
        await cluster[2].ListenAsync(knowsBackup: true, tls);
        Assert.Equal(0, (await StatusAsync(cluster[1].Url, flags)).ExitCode);
    }

    [Fact]
    public async Task A_user_without_rights_is_told_so()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(1);
        cluster.NeedsLogin = true;
        cluster[1].Write();
        await AssertVerdictAsync("cannot_tell", "this needs a user with the root role", cluster[1].Url);
        await AssertVerdictAsync("cannot_tell", "authentication failed", cluster[1].Url, "--user=root:wrong");
    }

    private static async Task AssertVerdictAsync(string verdict, string reason, string url, params string[] words)
    {
        (int code, string output, string error) = await StatusAsync(url, ["-w", "json", .. words]);
        using JsonDocument json = JsonDocument.Parse(output);
        Assert.Equal((1, false, verdict), (code, json.RootElement.GetProperty("well").GetBoolean(), json.RootElement.GetProperty("verdict").GetString()));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    private static Task<(int ExitCode, string Out, string Error)> StatusAsync(string url, params string[] words) =>
        Tool.RunAsync(["backup", "status", "--endpoints", url, "--dial-timeout=30s", "--command-timeout=30s", .. words]);
}
