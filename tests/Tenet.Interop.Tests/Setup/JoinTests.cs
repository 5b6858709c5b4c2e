using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Tenet.Interop.Tests.Setup;

public sealed class JoinTests
{
    [Fact]
    [Trait("Run", "Long")]
    public async Task Only_a_valid_token_admits_a_machine_and_only_a_member_gets_to_see_it()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed stranger = new("other");
        string token = await first.ServeAsync("init", "--max-txn-ops", "77");
        string expiring = await first.ControlAsync("token", "create", "--ttl", "1s");
        DateTimeOffset expired = DateTimeOffset.UtcNow.AddSeconds(1);
        string revoked = await first.ControlAsync("token", "create");
        await first.ControlAsync("token", "revoke", revoked);
        await first.ControlAsync("user", "issue", "app", "--prefix", "/app/", "--output", first["app"]);

        await second.RefusesAsync("this is no token", "join", token[..60]);
        await second.RefusesAsync("the token is wrong", "join", token.Replace(token.Split('.')[2], new string('0', 32), StringComparison.Ordinal));
        await second.RefusesAsync("revoked", "join", revoked);
        await second.RefusesAsync("the cluster has the member n1", "join", token, "--name", "n1");
        await Eventually.TrueAsync("the token has expired", () => DateTimeOffset.UtcNow > expired);
        await second.RefusesAsync("the token has expired", "join", expiring);

        // Another cluster; one that only claims the CA, alone or before its own; and a client of this cluster.
        await stranger.SetUpAsync("init");
        (string ours, string theirs) = (File.ReadAllText(first["pki/ca.crt"]), File.ReadAllText(stranger["pki/ca.crt"]));
        await NeverSendsAsync(second, token, theirs, stranger["pki/peer.crt"], stranger["pki/member.key"], "it has another CA");
        await NeverSendsAsync(second, token, ours + theirs, stranger["pki/peer.crt"], stranger["pki/member.key"], "does not fit the token's CA");
        await NeverSendsAsync(second, token, ours, first["app/tls.crt"], first["app/tls.key"], "not that of a member");
        Assert.Empty(Directory.GetFileSystemEntries(second[""]));

        await File.WriteAllTextAsync(second["token"], $"{token}\r\n", Encoding.Unicode);
        await second.ServeAsync("join", "--token-file", second["token"]);
        Assert.Equal(2, (await second.ControlAsync("member", "list")).Split('\n').Count(static line => line.EndsWith("false", StringComparison.Ordinal)));
        Assert.Contains("max-txn-ops: 77", File.ReadAllText(second["tenet.yaml"]));
        Assert.Contains("\"revision\":1,", await second.ControlAsync("get", "", "--prefix", "-w", "json"));
        await second.RefusesAsync("does not confirm it as a member", "join", Installed.TokenIn((await stranger.SetUpAsync("init")).Output));

        string[] asApp = ["--silent", "--fail", "--noproxy", "*", "--cacert", first["app/ca.crt"], "--cert", first["app/tls.crt"], "--key", first["app/tls.key"]];
        Assert.Equal(0, (await Tool.RunAsync("curl", [.. asApp, $"https://127.0.0.1:{second.Port}/v3/kv/range", "-d", """{"key":"L2FwcC9h"}"""])).ExitCode);
        Assert.NotEqual(0, (await Tool.RunAsync("curl", [.. asApp, $"https://127.0.0.1:{second.Port + 1}/members"])).ExitCode);
        Assert.Contains("does not begin with 'tenet:'", (await first.TryControlAsync("user", "issue", "tenet:peer", "--prefix", "/", "--output", first["peer"])).Errors);
        Assert.Contains("permission denied", (await first.TryControlAsync("--cert", first["app/tls.crt"], "--key", first["app/tls.key"], "token", "create")).Errors);
        Assert.Contains("has the role root", (await first.TryControlAsync("user", "issue", "root", "--read-prefix", "/a/", "--output", first["root"])).Errors);

        await second.ControlAsync("snapshot", "save", second["saved.db"]);
        string saved = File.ReadAllText(second["saved.db"], Encoding.Latin1);
        Assert.Contains("tenetRecord", saved, StringComparison.Ordinal);
        foreach (string secret in (string[])["PRIVATE KEY", token.Split('.')[2], File.ReadAllText(first["pki/backup.keys"]).Trim()])
            Assert.False(saved.Contains(secret, StringComparison.Ordinal), secret);
    }

    /// <summary>Lets a machine join a server that greets with this CA, and has this certificate.</summary>
    private static async Task NeverSendsAsync(Installed machine, string token, string ca, string certFile, string keyFile, string refusal)
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        Task refused = machine.RefusesAsync(refusal, "join", $"{token.Split('@')[0]}@{listener.LocalEndpoint}");
        using TcpClient caller = await listener.AcceptTcpClientAsync().WaitAsync(Eventually.Limit);
        using X509Certificate2 certificate = X509Certificate2.CreateFromPemFile(certFile, keyFile);
        await using SslStream stream = new(caller.GetStream());
        await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate, ApplicationProtocols = [new("tenet-join/1")] });
        byte[] greeting = new StringValue { Value = ca }.ToByteArray();
        await stream.WriteAsync((byte[])[0, 0, (byte)(greeting.Length >> 8), (byte)greeting.Length, .. greeting]);
        Assert.Equal(0, await stream.ReadAsync(new byte[1]));
        await refused;
    }
}
