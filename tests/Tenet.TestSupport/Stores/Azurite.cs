using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.TestSupport.Processes;

namespace Tenet.TestSupport.Stores;

/// <summary>Microsoft's emulator of Azure Blob Storage, on loopback with TLS, and with one container. It checks keys, SAS and the expiry of tokens.</summary>
internal sealed class Azurite : IAsyncDisposable
{
    public const string Account = "tenettest";
    public const string Container = "backups";

    private static readonly string Program = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/tenet-azurite/node_modules/azurite/dist/src/blob/main.js");

    private readonly TemporaryDirectory _scratch = new();
    private RunningProgram? _program;

    /// <param name="names">Further host names for its certificate.</param>
    public Azurite(params string[] names)
    {
        Authority = new TestAuthority(_scratch.Path);
        Certificate = Authority.Issue("store", "store", ["127.0.0.1", .. names]);
        X509ChainPolicy trust = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem(Authority.Pem);
        Http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } });
    }

    /// <summary>Why tests that need it cannot run here, or null.</summary>
    public static string? Missing => File.Exists(Program) ? null : "needs Azurite (./dev tools azurite fetches it)";

    public static string Key { get; } = Convert.ToBase64String(Encoding.UTF8.GetBytes("the key of the account of the tests"));

    public TestAuthority Authority { get; }

    /// <summary>It also serves for other servers on loopback.</summary>
    public TestPair Certificate { get; }

    /// <summary>Trusts that certificate.</summary>
    public HttpClient Http { get; }

    public Uri Endpoint { get; } = new($"https://127.0.0.1:{Ports.Next()}/{Account}");

    /// <summary>The address of an archive in it.</summary>
    public string Url => $"azblob://{Container}/clusters/one?endpoint={Endpoint}";

    /// <summary>A service SAS for the container.</summary>
    public static string Sas(string permissions, DateTimeOffset expiry)
    {
        const string Version = "2021-12-02";
        string end = $"{expiry.UtcDateTime:s}Z";
        string signed = string.Join('\n', permissions, "", end, $"/blob/{Account}/{Container}", "", "", "", Version, "c", "", "", "", "", "", "", "");
        string signature = Convert.ToBase64String(HMACSHA256.HashData(Convert.FromBase64String(Key), Encoding.UTF8.GetBytes(signed)));
        return $"sp={permissions}&se={Uri.EscapeDataString(end)}&sv={Version}&sr=c&sig={Uri.EscapeDataString(signature)}";
    }

    public async Task StartAsync()
    {
        // Without the first flag, it would send telemetry.
        _program = RunningProgram.Start(ServerBinary.Native("Azurite", "node") with { Variables = new Dictionary<string, string> { ["AZURITE_ACCOUNTS"] = $"{Account}:{Key}" } },
        [
            Program, "--disableTelemetry", "--inMemoryPersistence", "--silent", "--disableProductStyleUrl", "--blobHost", "127.0.0.1", "--blobPort", $"{Endpoint.Port}",
            "--oauth", "basic", "--cert", Certificate.CertFile, "--key", Certificate.KeyFile,
        ]);
        await Eventually.TrueAsync(
            "Azurite has a container",
            async complaint =>
            {
                using HttpRequestMessage create = new(HttpMethod.Put, $"{Endpoint}/{Container}?restype=container");
                create.Headers.Add("Authorization", $"Bearer {FakeTokenService.TokenUntil(DateTimeOffset.UtcNow.AddHours(1))}");
                create.Headers.Add("x-ms-version", "2021-12-02");
                using HttpResponseMessage made = await Http.SendAsync(create);
                return made.IsSuccessStatusCode || complaint.Note($"{made.StatusCode} {_program.Log}");
            },
            TimeSpan.FromMinutes(1));
    }

    public async ValueTask DisposeAsync()
    {
        if (_program is not null)
            await _program.DisposeAsync();
        Http.Dispose();
        Authority.Dispose();
        _scratch.Dispose();
    }
}

/// <summary>A test that needs Azurite.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AzuriteFactAttribute : FactAttribute
{
    public AzuriteFactAttribute() => Skip = Azurite.Missing;
}

/// <summary>The same for several cases.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AzuriteTheoryAttribute : TheoryAttribute
{
    public AzuriteTheoryAttribute() => Skip = Azurite.Missing;
}
