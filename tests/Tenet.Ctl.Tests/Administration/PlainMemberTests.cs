using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Ctl.Tests.Backups;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests.Administration;

/// <summary>The endpoints have TLS, and the member list names a client URL without it.</summary>
public sealed class PlainMemberTests
{
    private const string Login = "--user=root:secret";

    [Theory]
    [InlineData("member replace m2 --peer-urls=http://127.0.0.1:1")]
    [InlineData("migrate")]
    [InlineData("top --cluster", false)]
    [InlineData("disconnect user:app --cluster", false)]
    [InlineData("endpoint status --cluster", false)]
    [InlineData("endpoint health --cluster", false)]
    [InlineData("endpoint hashkv --cluster", false)]
    [InlineData("defrag --cluster", false)]
    public async Task A_login_goes_there_only_if_the_user_names_the_URL(string command, bool looksForDeadMembers = true)
    {
        using TemporaryDirectory directory = new();
        using TestAuthority root = new(directory.Path);
        await using FakeCluster cluster = await StartAsync(root);
        string[] words = [.. command.Split(' '), "--cacert", root.File, "--dial-timeout=30s", "--command-timeout=30s"];

        string advice = $"logins without TLS, add {cluster[2].Url} to --endpoints";
        Assert.Contains(advice, await RunAsync(cluster[1].Url, Login), StringComparison.Ordinal);
        Assert.DoesNotContain(advice, await RunAsync(cluster[1].Url), StringComparison.Ordinal);
        Assert.False(cluster[2].HasSeenLogin);
        Assert.DoesNotContain(advice, await RunAsync($"{cluster[1].Url},{cluster[2].Url}", Login), StringComparison.Ordinal);
        Assert.True(cluster[2].HasSeenLogin);

        await cluster[2].StopAsync();
        Assert.Matches(looksForDeadMembers ? "No answer from m2|m2 does not answer" : $"{cluster[2].Url}.*its client URL has no TLS", await RunAsync(cluster[1].Url, Login, "--command-timeout=4s"));

        async Task<string> RunAsync(string endpoints, params string[] more)
        {
            (_, string output, string error) = await Tool.RunAsync([.. words, $"--endpoints={endpoints}", .. more]);
            return output + error;
        }
    }

    [Fact]
    public async Task A_program_keeps_its_login_from_that_member_too_also_if_its_endpoint_has_no_scheme()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority root = new(directory.Path);
        await using FakeCluster cluster = await StartAsync(root);
        await using TenetClient client = new(new TenetClientOptions
        {
            Endpoints = [new Uri(cluster[1].Url).Authority],
            TrustedCaFile = root.File,
            User = "root",
            Password = "secret",
            DialTimeout = Eventually.Limit,
            CallTimeout = Eventually.Limit,
        });

        ClusterFinding unasked = Assert.Single((await client.Cluster.StatusAsync()).Findings, static finding => finding.Code == "cannot-tell");
        Assert.Equal(["m2"], unasked.Members);
        Assert.Contains("has no TLS", unasked.Text, StringComparison.Ordinal);
        BackupStatus backup = await client.Maintenance.BackupStatusAsync();
        Assert.Equal(HealthState.Unknown, backup.State);
        Assert.Contains($"m2 at {cluster[2].Url} (not asked, because it has no TLS)", backup.Summary, StringComparison.Ordinal);
        Assert.Equal((true, false, false), (cluster[1].HasSeenLogin, cluster[2].HasSeenLogin, cluster[2].Asked.IsCompleted));
    }

    [Fact]
    public async Task A_member_with_both_kinds_of_URL_is_asked_with_TLS_and_no_URL_shows_its_secret()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority root = new(directory.Path);
        await using FakeCluster cluster = await StartAsync(root);
        cluster[1].Listed.ClientURLs.Add(cluster[2].Url);
        cluster[2].Listed.ClientURLs[0] = cluster[2].Url.Replace("//", "//admin:hidden@", StringComparison.Ordinal);

        (int code, string output, string error) = await Tool.RunAsync("endpoint", "status", "--cluster", Login, "--cacert", root.File, "--endpoints", cluster[1].Url, "--command-timeout=30s");

        Assert.Equal(1, code);
        Assert.StartsWith(cluster[1].Url, Assert.Single(output.TrimEnd().Split('\n')), StringComparison.Ordinal);
        Assert.Equal(
            $"Failed to get the status of endpoint {cluster[2].Url} (its client URL has no TLS, unlike the endpoints. To allow logins without TLS, add {cluster[2].Url} to --endpoints)\n",
            error);
        Assert.False(cluster[2].HasSeenLogin);
    }

    [Fact]
    public async Task The_library_sends_a_password_or_token_there_only_if_the_program_names_the_URL()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority root = new(directory.Path);
        await using FakeCluster cluster = await StartAsync(root);
        string plain = cluster[2].Url;
        await using TenetClient user = new($"Endpoints={cluster[1].Url};TrustedCaFile={root.File};User=root;Password=secret");
        await using TenetClient nobody = new($"Endpoints={cluster[1].Url};TrustedCaFile={root.File}");
        CallOptions withToken = new() { Metadata = [new("token", "token")] };
        Func<Task>[] calls =
        [
            () => user.Invoker.AtListed(plain).UnaryAsync(MaintenanceMethods.Status, new(), CallOptions.None),
            () => user.WithPrefix("app/").Invoker.AtListed(plain).UnaryAsync(MaintenanceMethods.Defragment, new(), CallOptions.None),
            () => nobody.Invoker.AtListed(plain).UnaryAsync(MaintenanceMethods.Status, new(), withToken),
            () => nobody.Invoker.AtListed(plain).UnaryAsync(AuthMethods.Authenticate, new() { Name = "root", Password = "secret" }, CallOptions.None),
        ];

        foreach (Func<Task> call in calls)
            Assert.EndsWith($"add {plain} to the endpoints", (await Assert.ThrowsAnyAsync<CallException>(call)).Message, StringComparison.Ordinal);
        Assert.Equal(2UL, (await nobody.Invoker.AtListed(plain).UnaryAsync(MaintenanceMethods.Status, new(), CallOptions.None)).Header.MemberId);
        Assert.False(cluster[2].HasSeenLogin);

        Assert.Equal(2UL, (await user.Maintenance.StatusAsync(plain)).Header.MemberId);
        Assert.True(cluster[2].HasSeenLogin);
    }

    private static async Task<FakeCluster> StartAsync(TestAuthority root)
    {
        TestPair pair = root.Issue("member", "member", "127.0.0.1");
        FakeCluster cluster = await FakeCluster.StartAsync(2);
        await cluster[1].ListenAsync(knowsBackup: true, new TlsServer(new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile }, ListenerKind.Clients, new RecordingLog()));
        return cluster;
    }
}
