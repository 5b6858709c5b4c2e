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
    public async Task A_login_goes_there_only_if_the_user_names_the_URL(string command, bool looksForDeadMembers = true)
    {
        using TemporaryDirectory directory = new();
        using TestAuthority root = new(directory.Path);
        TestPair pair = root.Issue("member", "member", "127.0.0.1");
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        await cluster[1].ListenAsync(knowsBackup: true, new TlsServer(new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile }, ListenerKind.Clients, new RecordingLog()));
        string[] words = [.. command.Split(' '), "--cacert", root.File, "--dial-timeout=30s", "--command-timeout=30s"];

        string advice = $"logins without TLS, add {cluster[2].Url} to --endpoints";
        Assert.Contains(advice, await RunAsync(cluster[1].Url, Login), StringComparison.Ordinal);
        Assert.DoesNotContain(advice, await RunAsync(cluster[1].Url), StringComparison.Ordinal);
        Assert.False(cluster[2].HasSeenLogin);
        Assert.DoesNotContain(advice, await RunAsync($"{cluster[1].Url},{cluster[2].Url}", Login), StringComparison.Ordinal);
        Assert.True(cluster[2].HasSeenLogin);

        await cluster[2].StopAsync();
        Assert.Matches(looksForDeadMembers ? "No answer from m2|m2 does not answer" : "m2 cannot be asked", await RunAsync(cluster[1].Url, Login, "--command-timeout=4s"));

        async Task<string> RunAsync(string endpoints, params string[] more)
        {
            (_, string output, string error) = await Tool.RunAsync([.. words, $"--endpoints={endpoints}", .. more]);
            return output + error;
        }
    }
}
