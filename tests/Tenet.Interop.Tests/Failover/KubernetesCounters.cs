using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Field;

namespace Tenet.Interop.Tests.Failover;

/// <summary>
/// One kube-apiserver. It stores three resources at one member each, so that the test knows which member had a call. All others have all endpoints.
/// </summary>
internal static class KubernetesCounters
{
    private static readonly (string Resource, string Kind)[] Pinned = [("configmaps", "ConfigMap"), ("secrets", "Secret"), ("serviceaccounts", "ServiceAccount")];

    public static async Task<Counter[]> StartAsync(Site site, StruckCluster cluster)
    {
        ApiServer server = new(site);
        await server.StartAsync(
            $"--etcd-servers={string.Join(',', cluster.Members.Select(static member => member.Url))}",
            $"--etcd-servers-overrides={string.Join(',', Pinned.Zip(cluster.Members, static (pinned, member) => $"/{pinned.Resource}#{member.Url}"))}",
            $"--etcd-cafile={site.IntermediateCa}",
            $"--etcd-certfile={cluster.Caller.CertFile}",
            $"--etcd-keyfile={cluster.Caller.KeyFile}",
            "--etcd-compaction-interval=0");
        foreach ((string resource, string kind) in Pinned)
        {
            await File.WriteAllTextAsync(site[resource], $$$"""{"apiVersion": "v1", "kind": "{{{kind}}}", "metadata": {"name": "counter"}}""");
            await server.KubectlAsync("create", $"--raw=/api/v1/namespaces/default/{resource}", $"--filename={site[resource]}");
        }

        HttpClient http = Connect(site, server, cluster.Caller);
        return
        [
            .. Pinned.Zip(cluster.Members, (pinned, member) =>
                new Counter("kube-apiserver", $"/registry/{pinned.Resource}/default/counter", member, mark => PatchAsync(http, pinned.Resource, mark))),
        ];
    }

    private static HttpClient Connect(Site site, ApiServer server, TestPair pair)
    {
        SocketsHttpHandler handler = new() { UseProxy = false };
        handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile(pair.CertFile, pair.KeyFile)];
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(site.RootCa);
        HttpClient http = new(handler) { BaseAddress = new Uri(server.Url), DefaultRequestVersion = new Version(2, 0) };
        site.AtEnd(() => Task.Run(http.Dispose));
        return http;
    }

    private static async Task<Answer> PatchAsync(HttpClient http, string resource, string mark)
    {
        using StringContent patch = new($$$$"""{"metadata": {"annotations": {"mark": "{{{{mark}}}}"}}}""", Encoding.UTF8, "application/merge-patch+json");
        using HttpResponseMessage response = await http.PatchAsync(new Uri($"/api/v1/namespaces/default/{resource}/counter", UriKind.Relative), patch);
        JsonNode body = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        return response.IsSuccessStatusCode
            ? new Written(long.Parse((string)body["metadata"]!["resourceVersion"]!, null), null)
            : new Failed($"{(int)response.StatusCode} {body["message"]}");
    }
}
