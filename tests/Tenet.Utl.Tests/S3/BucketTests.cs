using Amazon.Runtime;
using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.S3;

/// <summary>What the tests of <see cref="S3Store"/> share: a server, and stores whose limits are short only where a test waits for them.</summary>
public abstract class BucketTests : IDisposable
{
    private readonly List<S3Store> _stores = [];

    private protected FakeS3 Server { get; } = new();

    public void Dispose()
    {
        _stores.ForEach(static store => store.Dispose());
        Server.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected S3Store Store(StoreLimits? limits = null, AWSCredentials? credentials = null, Uri? endpoint = null)
    {
        credentials ??= new BasicAWSCredentials("KEY", "secret-of-the-key");

        // The first call of a process compiles the SDK, which takes longer than a short limit.
        if (limits?.Silence < Patient.Silence)
            Warm();
        S3Store store = OpenS3("bucket", "", endpoint ?? Server.Url, limits ?? Patient, credentials, Server.Url);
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
