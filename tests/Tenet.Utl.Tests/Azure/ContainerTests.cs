using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.Azure;

/// <summary>What the tests of <see cref="AzureStore"/> share: a container and a token service, both with TLS.</summary>
public abstract class ContainerTests : IDisposable
{
    private readonly List<AzureStore> _stores = [];

    protected ContainerTests()
    {
        Authority = new TestAuthority(Scratch.Path);
        TestPair pair = Authority.Issue("server", "server", "127.0.0.1");
        (Server, Tokens) = (new FakeAzure(pair), new FakeTokenService(pair));
    }

    private protected static string WithKey { get; } = $"AZURE_STORAGE_KEY={Azurite.Key}";

    private protected TemporaryDirectory Scratch { get; } = new();

    private protected TestAuthority Authority { get; }

    private protected FakeAzure Server { get; }

    private protected FakeTokenService Tokens { get; }

    private protected string WithMachineIdentity => $"AZURE_POD_IDENTITY_AUTHORITY_HOST={Tokens.Url}";

    public void Dispose()
    {
        _stores.ForEach(static store => store.Dispose());
        Server.Dispose();
        Tokens.Dispose();
        Authority.Dispose();
        Scratch.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected AzureStore Store(params string[] variables) => StoreAt($"azblob://container?account=tenet&endpoint={Server.Url}", variables);

    private protected AzureStore StoreAt(string url, params string[] variables)
    {
        _stores.Add(OpenAzure(url, Patient, Authority, variables));
        return _stores[^1];
    }
}
