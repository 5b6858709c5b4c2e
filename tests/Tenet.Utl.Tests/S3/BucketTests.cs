using Amazon.Runtime;
using Tenet.Archive;
using Tenet.TestSupport.S3;

namespace Tenet.Utl.Tests.S3;

/// <summary>What the tests of <see cref="S3Store"/> share: a server, and stores whose limits are short only where a test waits for them.</summary>
public abstract class BucketTests : IDisposable
{
    private readonly List<S3Store> _stores = [];

    // The SDK must look neither at the user's files nor for the role of the machine.
    static BucketTests()
    {
        foreach (string name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(static name => name.StartsWith("AWS_", StringComparison.Ordinal)))
            Environment.SetEnvironmentVariable(name, null);
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", "/dev/null");
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
        Environment.SetEnvironmentVariable("AWS_REGION", "us-east-1");

        // The tests block threads of the pool, and the store's timers need others.
        ThreadPool.GetMinThreads(out int workers, out int ports);
        ThreadPool.SetMinThreads(Math.Max(workers, 16), ports);
    }

    private protected static S3Limits Patient { get; } = new() { FirstPause = TimeSpan.FromMilliseconds(1), PartBytes = 256 << 10 };

    private protected static S3Limits Hasty { get; } = Patient with { Silence = TimeSpan.FromMilliseconds(500) };

    private protected FakeS3 Server { get; } = new();

    public void Dispose()
    {
        _stores.ForEach(static store => store.Dispose());
        Server.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static byte[] Bytes(int count, int seed = 0)
    {
        byte[] bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Runs a call that blocks, and fails if it does not end.</summary>
    private protected static Task RunAsync(Action call) => Task.Factory.StartNew(call, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(Eventually.Limit);

    private protected static async Task<string> FailureAsync(Action call) => (await Assert.ThrowsAsync<IOException>(() => RunAsync(call))).Message;

    private protected static byte[] Rest(Stream source)
    {
        using (source)
        {
            using MemoryStream all = new();
            source.CopyTo(all);
            return all.ToArray();
        }
    }

    private protected S3Store Store(S3Limits? limits = null, AWSCredentials? credentials = null, Uri? endpoint = null)
    {
        credentials ??= new BasicAWSCredentials("KEY", "secret-of-the-key");

        // The first call of a process compiles the SDK, which takes longer than a short limit.
        if (limits?.Silence < Patient.Silence)
            Warm();
        S3Store store = new("bucket", "", endpoint ?? Server.Url, limits ?? Patient, () => Task.FromResult(credentials), Server.Url);
        _stores.Add(store);
        return store;
    }

    private void Warm()
    {
        using FakeS3 other = new();
        S3Store store = Store(endpoint: other.Url);
        store.Write("a", static target => target.Write(Bytes(300_000)), default);
        store.Write("a", static target => target.Write(Bytes(1)), default);
        Rest(store.Read(store.List("", default)[0], default));
    }
}
