using Tenet.App.Kubernetes;
using Tenet.TestSupport.Stores;

namespace Tenet.App.Tests;

public sealed class KubernetesTrustTests
{
    [Fact]
    public async Task The_API_server_is_trusted_as_soon_as_its_intermediate_CA_is_in_the_file()
    {
        using TemporaryDirectory account = new();
        using TestAuthority root = new(account.Path, "company");
        using TestAuthority own = new(account.Path, "cluster", root);
        using TestAuthority other = new(account.Path, "other-cluster", root);

        // Any HTTPS server will do.
        using FakeS3 server = new(own.Issue("api", "api", "127.0.0.1")) { Before = static (request, _) => request.Refuse(403, "AccessDenied") };
        await File.WriteAllTextAsync(account["namespace"], "default");
        await File.WriteAllTextAsync(account["token"], "secret");
        await File.WriteAllTextAsync(account["ca.crt"], other.Pem);
        using KubernetesApi api = KubernetesApi.Of(server.Url, account.Path);
        async Task<bool> FailsWithAsync(string text) => (await Assert.ThrowsAsync<IOException>(() => api.GetAsync(ObjectKind.Pod, "one", default))).Message.Contains(text, StringComparison.Ordinal);

        await Eventually.TrueAsync("the server is refused", _ => FailsWithAsync("signed by unknown authority"));
        Assert.Empty(server.Requests);
        await File.WriteAllTextAsync(account["ca.crt"], own.Pem);
        await Eventually.TrueAsync("the server answers", _ => FailsWithAsync("the status 403"));
    }
}
