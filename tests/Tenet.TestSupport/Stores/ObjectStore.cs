using Tenet.TestSupport.Processes;

namespace Tenet.TestSupport.Stores;

/// <summary>A real server with the API of Amazon S3, on loopback: SeaweedFS, with one bucket. It checks the signature of each request.</summary>
internal sealed class ObjectStore : IAsyncDisposable
{
    public const string Secret = "secret-of-the-tests";

    private static readonly string Program = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache", "tenet-s3", "bin", "weed");
    private static readonly string[] Parts = ["master", "volume", "filer", "s3"];

    private readonly TemporaryDirectory _scratch = new();
    private readonly Dictionary<string, (int Http, int Grpc)> _ports = Parts.ToDictionary(static part => part, static _ => (Ports.Next(), Ports.Next()));
    private readonly HttpClient _http = new();
    private RunningProgram? _program;

    /// <summary>Why tests that need it cannot run here, or null.</summary>
    public static string? Missing => File.Exists(Program) ? null : $"needs an S3 server: there is no {Program} (./dev s3 fetches it)";

    public Uri Endpoint => new($"http://127.0.0.1:{_ports["s3"].Http}");

    /// <summary>The address of an archive in it. It is known before the start.</summary>
    public string Url => $"s3://bucket/clusters/one?endpoint=http://{Endpoint.Authority}";

    /// <summary>All that the AWS SDK needs. It then looks neither at the user's files nor for the role of the machine.</summary>
    public static Dictionary<string, string> Variables(string secret = Secret) => new()
    {
        ["AWS_ACCESS_KEY_ID"] = "tenet",
        ["AWS_SECRET_ACCESS_KEY"] = secret,
        ["AWS_CONFIG_FILE"] = "/dev/null",
        ["AWS_SHARED_CREDENTIALS_FILE"] = "/dev/null",
        ["AWS_EC2_METADATA_DISABLED"] = "true",
        ["AWS_MAX_ATTEMPTS"] = "1",
    };

    public async Task StartAsync()
    {
        await File.WriteAllTextAsync(
            _scratch["users.json"], $$"""{"identities":[{"name":"tenet","credentials":[{"accessKey":"tenet","secretKey":"{{Secret}}"}],"actions":["Read","Write","List"]}]}""");
        _program = RunningProgram.Start(ServerBinary.Native("SeaweedFS", Program),
        [
            "-logtostderr", "server", $"-dir={_scratch.Path}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.peers=none", "-master.telemetry=false",
            "-volume.max=30", "-volume.minFreeSpace=100MiB", "-s3", "-s3.port.iceberg=0", $"-s3.config={_scratch["users.json"]}",
            $"-filer.localSocket={_scratch["filer.sock"]}", $"-s3.localSocket={_scratch["s3.sock"]}",
            .. _ports.SelectMany(static part => new[] { $"-{part.Key}.port={part.Value.Http}", $"-{part.Key}.port.grpc={part.Value.Grpc}" }),
        ]);
        await Eventually.TrueAsync("the object store has a bucket", async complaint =>
        {
            using HttpResponseMessage listens = await _http.GetAsync(new Uri($"http://127.0.0.1:{_ports["s3"].Http}/"));
            using HttpResponseMessage made = await _http.PostAsync(new Uri($"http://127.0.0.1:{_ports["filer"].Http}/buckets/bucket/"), null);
            return made.IsSuccessStatusCode || complaint.Note(_program.Log);
        });

        // The store takes its first write at once. Then it has a volume, counts as warming up, and lets the next writes wait for up to 15 seconds.
        await AwaitWriteAsync();
        await AwaitWriteAsync();
    }

    private async Task AwaitWriteAsync()
    {
        string[] signed = ["--silent", "--fail-with-body", "--noproxy", "*", "--max-time", "2", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", $"tenet:{Secret}"];
        string[] write = ["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--request", "PUT", "--data", "x", $"http://127.0.0.1:{_ports["s3"].Http}/bucket/ready"];
        await Eventually.TrueAsync(
            "the bucket takes a write",
            async complaint => await Tool.RunAsync("curl", [.. signed, .. write]) is var result && (result.ExitCode == 0 || complaint.Note($"{result}")),
            TimeSpan.FromMinutes(1));
    }

    /// <summary>Adds an object to the archive's place, as another program would.</summary>
    public async Task AddAsync(string name)
    {
        using StringContent content = new("x");
        using HttpResponseMessage made = await _http.PutAsync(new Uri($"http://127.0.0.1:{_ports["filer"].Http}/buckets/bucket/clusters/one/{name}"), content);
        made.EnsureSuccessStatusCode();
    }

    public async ValueTask DisposeAsync()
    {
        if (_program is not null)
            await _program.DisposeAsync();
        _http.Dispose();
        _scratch.Dispose();

        // No flag moves these.
        foreach ((string part, (_, int port)) in _ports)
            File.Delete($"/tmp/seaweedfs-{part}-grpc-{port}.sock");
    }
}

/// <summary>A test that needs an S3 server and real etcd.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ObjectStoreFactAttribute : FactAttribute
{
    public ObjectStoreFactAttribute() => Skip = ObjectStore.Missing ?? Binaries.Missing();
}
