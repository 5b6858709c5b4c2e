using System.Reflection;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.Stores;

/// <summary>Runs each of <see cref="StoreTests"/> against a real server, through a relay that loses its answers.</summary>
[Trait("Run", "Long")]
public sealed class RealStoreTests
{
    [ObjectStoreFact]
    public async Task SeaweedFS_passes_the_tests_of_every_store()
    {
        await using ObjectStore server = new();
        await server.StartAsync();
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        RunAll(() => new InSeaweed(new Relay(server.Endpoint, http)));
    }

    [AzuriteTheory]
    [InlineData("key")]
    [InlineData("SAS")]
    [InlineData("managed identity")]
    public async Task Azurite_passes_the_tests_of_every_store(string credential)
    {
        await using Azurite server = new();
        await server.StartAsync();
        using FakeTokenService tokens = new();
        string variable = credential switch
        {
            "key" => $"AZURE_STORAGE_KEY={Azurite.Key}",
            "SAS" => $"AZURE_STORAGE_SAS_TOKEN={Azurite.Sas("rwdl", DateTimeOffset.UtcNow.AddHours(1))}",
            _ => $"AZURE_POD_IDENTITY_AUTHORITY_HOST={tokens.Url}",
        };
        RunAll(() => new InAzurite(new Relay(server.Endpoint, server.Http, server.Certificate), server.Authority, variable));
    }

    private static void RunAll(Func<StoreTests> create)
    {
        MethodInfo[] tests = [.. typeof(StoreTests).GetMethods().Where(static method => method.IsDefined(typeof(FactAttribute)))];
        Assert.NotEmpty(tests);
        Assert.All(tests, test =>
        {
            using StoreTests fresh = create();
            test.CreateDelegate<Action>(fresh)();
        });
    }

    private sealed class InSeaweed(Relay relay) : WebStoreTests(relay, static (server, bucket) => InS3(server, bucket, Small with { PartBytes = PartBytesMin }), "bucket")
    {
        private const int PartBytesMin = 5 << 20;

        private protected override int PartBytes => PartBytesMin;
    }

    private sealed class InAzurite(Relay relay, TestAuthority authority, string variable) : WebStoreTests(
        relay, (server, container) => OpenAzure($"azblob://{container}/{Guid.NewGuid()}?endpoint={server.Url}{Azurite.Account}", Small, authority, variable), Azurite.Container);
}
