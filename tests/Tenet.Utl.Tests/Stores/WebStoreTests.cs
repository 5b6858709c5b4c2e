using Amazon.Runtime;
using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.Stores;

/// <summary>An object store behind a server whose answers can be lost.</summary>
public abstract class WebStoreTests : StoreTests
{
    private readonly Func<FakeServer, string, IArchiveStore> _open;

    /// <param name="server">The server.</param>
    /// <param name="open">Opens an archive of its own in the bucket or container of this name.</param>
    /// <param name="place">The one that exists.</param>
    private protected WebStoreTests(FakeServer server, Func<FakeServer, string, IArchiveStore> open, string place)
    {
        (Server, _open) = (server, open);
        Store = open(server, place);
    }

    private protected FakeServer Server { get; }

    private protected override IArchiveStore Store { get; }

    private protected override IArchiveStore Misplaced
    {
        get
        {
            // The mocks have one bucket under every name.
            if (Server is FakeS3)
                Server.Before = static (request, _) => request.Refuse(404, "NoSuchBucket");
            else if (Server is FakeAzure)
                Server.Before = static (request, _) => FakeAzure.Refuse(request, 404, "ContainerNotFound");
            return _open(Server, "missing");
        }
    }

    private protected override IEnumerable<Func<int, Func<bool>>> Losses =>
    [
        step => Lose(step, static _ => throw new IOException("the connection is dropped")),
        step => Lose(step, static request => request.Refuse(503, "ServerBusy")),
    ];

    private protected static IArchiveStore InS3(FakeServer server, string bucket) => InS3(server, bucket, Small);

    private protected static IArchiveStore InS3(FakeServer server, string bucket, StoreLimits limits) =>
        OpenS3(bucket, $"{Guid.NewGuid()}", server.Url, limits, new BasicAWSCredentials("tenet", ObjectStore.Secret));

    private protected override void ForbidDeletions() => Server.Before = static (request, _) =>
    {
        if (request.Method == "DELETE")
            request.Refuse(403, "AccessDenied");
    };

    private protected override void Close()
    {
        ((IDisposable)Store).Dispose();
        Server.Dispose();
    }

    private Func<bool> Lose(int step, Action<FakeRequest> instead)
    {
        int lost = Server.Requests.Count + step;
        Server.Before = (request, number) => request.InsteadOfAnswer = number == lost ? instead : null;
        return () =>
        {
            Server.Before = null;
            return Server.Requests.Count >= lost;
        };
    }
}

public sealed class AmazonMockTests() : WebStoreTests(new FakeS3(), InS3, "bucket");

public sealed class GoogleMockTests() : WebStoreTests(new FakeS3 { IsLikeGoogle = true }, InS3, "bucket");

public sealed class AzureMockTests() : WebStoreTests(new FakeAzure(), InAzure, "container")
{
    private protected override void ForbidDeletions() => ((FakeAzure)Server).IsImmutable = true;

    private static AzureStore InAzure(FakeServer server, string container) =>
        OpenAzure($"azblob://{container}/one?account=tenet&endpoint={server.Url}", Small, authority: null, $"AZURE_STORAGE_KEY={Azurite.Key}");
}
