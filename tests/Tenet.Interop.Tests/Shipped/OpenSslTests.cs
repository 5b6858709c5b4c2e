using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>TLS follows the image's OpenSSL and its settings (docs/operations/tls.md).</summary>
[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class OpenSslTests(Images images) : IDisposable
{
    private const string Group = "X25519MLKEM768";

    /// <summary>FIPS 140-3 does not approve it.</summary>
    private const string ChaCha = "TLS_CHACHA20_POLY1305_SHA256";

    private const string OnlyFips = """
        config_diagnostics = 1
        openssl_conf = start
        .include /data/fipsmodule.cnf
        [fips_sect]
        module = /data/fips.so
        [start]
        providers = providers
        alg_section = algorithms
        [providers]
        fips = fips_sect
        base = base
        [base]
        activate = 1
        [algorithms]
        default_properties = fips=yes
        """;

    private const string OnlyMlKem = $"""
        config_diagnostics = 1
        openssl_conf = start
        [start]
        ssl_conf = ssl
        [ssl]
        system_default = tls
        [tls]
        MinProtocol = TLSv1.3
        Groups = {Group}
        """;

    private static readonly MemberTls Tls = new("/data/pair.pem", "/data/pair-key.pem", "/data/ca.pem");
    private static readonly string[] Archive = ["--backup-url=file:///data/archive", "--backup-key-file=/data/keys"];

    private readonly Scratch _scratch = new();
    private readonly MemberArguments[] _members = [.. MemberArguments.Founders(2, "/data", "https").Select(static member => member with { ClientTls = Tls, PeerTls = Tls })];

    private string[] Ctl => ["tenetctl", $"--endpoints={_members[0].ClientUrl}", $"--cacert={Tls.CaFile}", $"--cert={Tls.CertFile}", $"--key={Tls.KeyFile}"];

    private string[] Listeners => [_members[0].ClientUrl, _members[0].PeerUrl];

    public void Dispose() => _scratch.Dispose();

    [ShippedFact]
    public async Task With_only_the_FIPS_provider_a_cluster_has_TLS_users_and_an_encrypted_archive()
    {
        ContainerSettings image = await ImageAsync(OnlyFips);
        File.Copy(Host.Cached("fips.so"), _scratch["fips.so"]);
        await using (Container install = new(image with { EntryPoint = ["openssl", "fipsinstall", "-module", "/data/fips.so", "-out", "/data/fipsmodule.cnf"] }))
            Assert.True(await install.EndsAsync() == 0, install.Log);
        string jwt = $"--auth-token=jwt,sign-method=RS256,priv-key={Tls.KeyFile}";
        await using Containers cluster = await StartAsync(Configured(image), Configured(image), [.. Archive, "--backup-interval=100ms", jwt]);
        Container first = cluster[0];

        await first.RunAsync([.. Ctl, "user", "add", "root:secret"]);
        await first.RunAsync([.. Ctl, "user", "grant-role", "root", "root"]);
        await first.RunAsync([.. Ctl, "auth", "enable"]);
        await first.RunAsync([.. Ctl, "--user=root:secret", "put", "key", "value"]);
        await Eventually.TrueAsync("the archive has the key", async complaint =>
        {
            ToolResult read = await first.TryAsync(["tenetutl", "backup", "get", "key", .. Archive]);
            return read.Output.Contains("value", StringComparison.Ordinal) || complaint.Note(read.Output + read.Errors);
        });

        Assert.Contains("/data/fips.so", await first.RunAsync("cat", "/proc/1/maps"));
        foreach (string url in Listeners)
        {
            Assert.Contains("Cipher is TLS_AES_", await HandshakeAsync(first, url));
            Assert.Contains("Cipher is (NONE)", await HandshakeAsync(first, url, "-ciphersuites", ChaCha));
        }
    }

    [ShippedFact]
    public async Task Both_ports_and_both_clients_use_ML_KEM_by_default_and_a_setting_demands_it()
    {
        // The strict member's peer and its tenetctl have the defaults.
        ContainerSettings image = await ImageAsync(OnlyMlKem);
        await using Containers cluster = await StartAsync(Configured(image), image, []);
        Container usual = cluster[1];
        await usual.RunAsync([.. Ctl, "put", "key", "value"]);
        foreach (string url in Listeners)
            Assert.Contains("Cipher is (NONE)", await HandshakeAsync(usual, url, "-groups", "X25519"));
        foreach (string url in (string[])[_members[1].ClientUrl, _members[1].PeerUrl])
        {
            Assert.Contains($"Negotiated TLS1.3 group: {Group}", await HandshakeAsync(usual, url));
            Assert.Contains($"Cipher is {ChaCha}", await HandshakeAsync(usual, url, "-groups", "X25519", "-ciphersuites", ChaCha));
        }
    }

    private static ContainerSettings Configured(ContainerSettings image) => image with { Variables = ["OPENSSL_CONF=/data/openssl.cnf"] };

    /// <summary>The client has OpenSSL's defaults, so a refusal is the member's.</summary>
    private static async Task<string> HandshakeAsync(Container from, string url, params string[] options) => (await from.TryAsync(
    [
        "env", "--unset=OPENSSL_CONF", "openssl", "s_client", "-connect", new Uri(url).Authority, "-tls1_3", "-cert", Tls.CertFile, "-key", Tls.KeyFile, .. options,
    ])).Output;

    private async Task<ContainerSettings> ImageAsync(string settings)
    {
        using TestAuthority authority = new(_scratch.Path);
        authority.Issue("pair", "root", "127.0.0.1");
        Directory.CreateDirectory(_scratch["archive"]);
        await File.WriteAllTextAsync(_scratch["keys"], Convert.ToBase64String(new byte[32]));
        await File.WriteAllTextAsync(_scratch["openssl.cnf"], settings + "\n");
        await Host.RunAsync("chown", "-R", "2379", _scratch.Path);
        return new(await images.GetAsync("tenet:local")) { Volumes = [(_scratch.Path, "/data")] };
    }

    private async Task<Containers> StartAsync(ContainerSettings first, ContainerSettings second, string[] flags)
    {
        Containers cluster = [new(first with { Arguments = _members[0].Build(flags) }), new(second with { Arguments = _members[1].Build(flags) })];
        try
        {
            await Task.WhenAll(cluster.Select(static member => member.ServesAsync()));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }
}
