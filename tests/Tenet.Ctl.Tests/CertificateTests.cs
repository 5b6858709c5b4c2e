using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Ctl.Tests;

/// <summary>What the tool shows a member that wants certificates, and what it says when it has none.</summary>
public sealed class CertificateTests : IDisposable
{
    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-ctl-certificates-").FullName;

    public void Dispose() => Directory.Delete(_scratch, recursive: true);

    [Fact]
    public async Task The_certificates_behind_the_tools_own_are_shown_too()
    {
        using TestAuthority root = new(_scratch);
        using TestAuthority intermediate = new(_scratch, "intermediate", root);
        TestPair own = intermediate.Issue("client", "client");
        await File.AppendAllTextAsync(own.CertFile, "\n" + intermediate.Pem);
        await using TenetMember member = await StartAsync(root);
        string[] call = ["put", "a", "b", "--endpoints", member.Urls[0], "--cacert", root.File];

        Assert.Equal((0, "OK\n", ""), await Tool.RunAsync([.. call, "--cert", own.CertFile, "--key", own.KeyFile]));

        (int exitCode, string output, string error) = await Tool.RunAsync([.. call, "--command-timeout", "3s"]);
        Assert.Equal((1, ""), (exitCode, output));
        Assert.Contains("Error: ", error, StringComparison.Ordinal);

        // Before the error if the connection never stood: then the tool tries again until its time is over, as etcdctl does.
        Assert.Matches("certificate|closed|reset|broken pipe", error);
        Assert.DoesNotContain("System.", error, StringComparison.Ordinal);
    }

    private static Task<TenetMember> StartAsync(TestAuthority root)
    {
        TestPair pair = root.Issue("member", "member", "127.0.0.1");
        TlsSettings tls = new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = root.File, ClientCertAuth = true };
        return TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")], ClientTls = tls });
    }
}
