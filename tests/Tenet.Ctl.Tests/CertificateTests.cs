using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.CommandLine;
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
    [Trait("Run", "Long")]
    public async Task The_certificates_behind_the_tools_own_are_shown_too()
    {
        using TestAuthority root = new(_scratch);
        using TestAuthority intermediate = new(_scratch, "intermediate", root);
        TestPair own = intermediate.Issue("client", "client");
        await File.AppendAllTextAsync(own.CertFile, "\n" + intermediate.Pem);
        await using TenetMember member = await StartAsync(root);
        string[] call = ["put", "a", "b", "--endpoints", member.Urls[0], "--cacert", root.File];

        Assert.Equal((0, "OK\n", ""), await Tool.RunAsync([.. call, "--cert", own.CertFile, "--key", own.KeyFile, "--dial-timeout", "60s", "--command-timeout", "60s"]));

        (int exitCode, string output, string error) = await Tool.RunAsync([.. call, "--command-timeout", "3s"]);
        Assert.Equal((1, ""), (exitCode, output));
        Assert.Contains("Error: ", error, StringComparison.Ordinal);

        // Before the error if the connection never stood: then the tool tries again until its time is over, as etcdctl does.
        Assert.Matches("certificate|closed|reset|broken pipe", error);
        Assert.DoesNotContain("System.", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_that_OpenSSL_does_not_send_is_named_as_the_cause()
    {
        using TestAuthority root = new(_scratch);
        await using TenetMember member = await StartAsync(root);
        using RSA key = RSA.Create(512);
        CertificateRequest request = new("CN=client", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using X509Certificate2 weak = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        string file = Path.Combine(_scratch, "weak.pem");
        await File.WriteAllTextAsync(file, $"{weak.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");

        await Eventually.TrueAsync("the tool has tried a handshake", async complaint =>
        {
            (int exitCode, _, string error) = await Tool.RunAsync("get", "a", "--endpoints", member.Urls[0], "--cacert", root.File, "--cert", file, "--key", file, "--command-timeout", "1s");
            Assert.NotEqual(0, exitCode);
            return error.Contains("a key is too small", StringComparison.Ordinal) || complaint.Note(error);
        });
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task The_console_says_why_it_cannot_connect_and_takes_any_certificate()
    {
        using TestAuthority root = new(_scratch);
        await using TenetMember member = await StartAsync(root);
        string[] cluster = ["--endpoints", member.Urls[0], "--cacert", root.File];
        string[] With(TestPair pair) => [.. cluster, "--cert", pair.CertFile, "--key", pair.KeyFile];

        await RunConsoleAsync(cluster, answerPart: $"cannot be reached: cannot connect to {member.Urls[0]}: it wants a client certificate");
        Assert.Empty(await RunConsoleAsync(With(root.Issue("nameless", "")), answerPart: "dbSize"));
        Assert.Empty(await RunConsoleAsync(With(root.Issue("named", "alice")), answerPart: "dbSize"));
    }

    /// <summary>Runs the console until its answer to a call of the page has a part. Returns what it wrote to standard error.</summary>
    private static async Task<string> RunConsoleAsync(string[] flags, string answerPart)
    {
        string port = $"{Ports.Next()}";
        const string Secret = "0123456789abcdef";
        using TemporaryDirectory directory = new();
        await File.WriteAllTextAsync(directory["secret"], Secret);
        using MemoryStream error = new();
        using CancellationTokenSource stop = new();
        Task<int> console = CommandTree.Create().RunAsync(["console", "--port", port, "--secret-file", directory["secret"], .. flags], new CommandConsole(Stream.Null, Stream.Null, error), stop.Token);
        using HttpClient http = new();
        http.DefaultRequestHeaders.Add("Tenet-Console", "1");
        await Eventually.TrueAsync($"the answer has '{answerPart}'", async complaint =>
        {
            using StringContent empty = new("{}");
            using HttpResponseMessage answer = await http.PostAsync(new Uri($"http://127.0.0.1:{port}/{Secret}/v3/maintenance/status"), empty);
            string text = await answer.Content.ReadAsStringAsync();
            return text.Contains(answerPart, StringComparison.Ordinal) || complaint.Note(text);
        });
        await stop.CancelAsync();
        await console;
        return Encoding.UTF8.GetString(error.ToArray());
    }

    private static Task<TenetMember> StartAsync(TestAuthority root)
    {
        TestPair pair = root.Issue("member", "member", "127.0.0.1");
        TlsSettings tls = new() { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = root.File, ClientCertAuth = true };
        return TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")], ClientTls = tls });
    }
}
