using Tenet.Ctl.Tests.Backups;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests.Administration;

/// <summary>The endpoints have TLS, and the member list names a client URL without it.</summary>
public sealed class PlainMemberTests
{
    [Theory]
    [InlineData("member replace m2 --peer-urls=http://127.0.0.1:1")]
    [InlineData("migrate")]
    public async Task A_login_goes_there_only_if_the_user_names_the_URL(string command)
    {
        using TemporaryDirectory directory = new();
        using TestAuthority root = new(directory.Path);
        TestPair pair = root.Issue("member", "member", "127.0.0.1");
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        await cluster[1].ListenAsync(knowsBackup: true, new TlsServer(new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile }, ListenerKind.Clients, new RecordingLog()));
        string[] words = [.. command.Split(' '), "--cacert", root.File, "--dial-timeout=30s", "--command-timeout=30s"];

        (int exitCode, string output, string error) = await Tool.RunAsync([.. words, "--user=root:secret", $"--endpoints={cluster[1].Url}"]);
        Assert.NotEqual(0, exitCode);
        Assert.Contains($"To allow that, add {cluster[2].Url} to --endpoints", output + error, StringComparison.Ordinal);
        Assert.Equal(0, cluster[2].StatusCalls);

        await Tool.RunAsync([.. words, "--user=root:secret", $"--endpoints={cluster[1].Url},{cluster[2].Url}"]);
        Assert.Equal(1, cluster[2].StatusCalls);
        await Tool.RunAsync([.. words, $"--endpoints={cluster[1].Url}"]);
        Assert.Equal(2, cluster[2].StatusCalls);
    }
}
