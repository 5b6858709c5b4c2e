using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;

namespace Tenet.App.Kubernetes;

/// <summary>Calls the API server as a pod's service account, within its namespace. Every failure is an <see cref="IOException"/>.</summary>
/// <param name="handler">Makes the connections.</param>
/// <param name="server">The API server.</param>
/// <param name="account">The directory with the account's token and namespace.</param>
internal sealed class KubernetesApi(HttpMessageHandler handler, Uri server, string account) : IDisposable
{
    private const string AccountOfPod = "/var/run/secrets/kubernetes.io/serviceaccount";
    private const int LargestAnswerBytes = 4 << 20;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = new(handler) { BaseAddress = server, Timeout = CallTimeout, MaxResponseContentBufferSize = LargestAnswerBytes };
    private readonly string _namespace = File.ReadAllText(Path.Combine(account, "namespace")).Trim();

    /// <summary>Makes no call, so it works while the API server is down.</summary>
    public static KubernetesApi OfPod()
    {
        string? host = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST");
        if (string.IsNullOrEmpty(host) || !ushort.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), out ushort port) || !Directory.Exists(AccountOfPod))
            throw new IOException("this command runs in a pod of the Helm chart, and needs the token of its service account");
        return Of(new UriBuilder("https", host, port).Uri, AccountOfPod);
    }

    /// <summary>Trusts the CAs in the account's directory.</summary>
    public static KubernetesApi Of(Uri server, string account)
    {
        try
        {
            SocketsHttpHandler sockets = Outgoing.OfProcess.Handler(ServerTrust.OfFile(Path.Combine(account, "ca.crt")));
            sockets.ConnectTimeout = CallTimeout;
            return new KubernetesApi(sockets, server, account);
        }
        catch (TrustException failure)
        {
            throw new IOException($"cannot read the CA of the API server: {failure.Message}", failure);
        }
    }

    /// <returns>Null only if the API server says that there is no such object.</returns>
    public Task<JsonNode?> GetAsync(ObjectKind kind, string name, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Get, $"{kind.PathIn(_namespace)}/{name}", null, "NotFound", cancellation);

    /// <summary>Creates an object, and never overwrites one.</summary>
    /// <returns>The object that has this name now. Another caller may have made it.</returns>
    public async Task<JsonNode> CreateAsync(ObjectKind kind, JsonObject content, CancellationToken cancellation)
    {
        string name = (string)content["metadata"]!["name"]!;
        return await CallAsync(HttpMethod.Post, kind.PathIn(_namespace), Body(content, "json"), "AlreadyExists", cancellation)
            ?? await GetAsync(kind, name, cancellation)
            ?? throw new IOException($"{name} was deleted while it was made");
    }

    /// <summary>Changes some fields of an object.</summary>
    public Task MergeAsync(ObjectKind kind, string name, JsonObject fields, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Patch, $"{kind.PathIn(_namespace)}/{name}", Body(fields, "merge-patch+json"), null, cancellation);

    /// <summary>Creates or replaces an object. Unlike a plain creation, a role can permit this for one name alone.</summary>
    public Task ApplyAsync(ObjectKind kind, string name, JsonObject content, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Patch, $"{kind.PathIn(_namespace)}/{name}?fieldManager=tenet&force=true", Body(content, "apply-patch+yaml"), null, cancellation);

    public void Dispose() => _http.Dispose();

    private static StringContent Body(JsonObject content, string type) => new(content.ToJsonString(), Encoding.UTF8, new MediaTypeHeaderValue($"application/{type}"));

    private async Task<JsonNode?> CallAsync(HttpMethod method, string path, HttpContent? body, string? expectedRefusal, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(method, path) { Content = body };
        try
        {
            // The kubelet replaces the token before it expires.
            string token = await File.ReadAllTextAsync(Path.Combine(account, "token"), cancellation);
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
            using HttpResponseMessage response = await _http.SendAsync(request, cancellation);
            JsonObject answer = Parse(await response.Content.ReadAsByteArrayAsync(cancellation), response.StatusCode);
            if (response.IsSuccessStatusCode)
                return answer;
            if (expectedRefusal is not null && answer["reason"]?.ToString() == expectedRefusal)
                return null;
            throw new IOException($"the API server of Kubernetes refuses {method} {path}: {answer["message"]}");
        }
        catch (Exception failure) when (failure is HttpRequestException or UnauthorizedAccessException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            string reason = failure is OperationCanceledException ? $"no answer within {CallTimeout.TotalSeconds} s" : failure.GetBaseException().Message;
            throw new IOException($"cannot ask the API server of Kubernetes at {_http.BaseAddress}: {reason}", failure);
        }
    }

    private static JsonObject Parse(byte[] answer, HttpStatusCode status)
    {
        try
        {
            return JsonNode.Parse(answer) as JsonObject ?? throw new JsonException();
        }
        catch (JsonException failure)
        {
            throw new IOException($"the API server of Kubernetes answers with the status {(int)status} and no object", failure);
        }
    }
}

/// <summary>A kind of object, as the paths of the API name it.</summary>
internal sealed record ObjectKind(string Group, string Plural)
{
    public static readonly ObjectKind Claim = new("api/v1", "persistentvolumeclaims");
    public static readonly ObjectKind ConfigMap = new("api/v1", "configmaps");
    public static readonly ObjectKind Pod = new("api/v1", "pods");
    public static readonly ObjectKind Secret = new("api/v1", "secrets");
    public static readonly ObjectKind StatefulSet = new("apis/apps/v1", "statefulsets");

    public string PathIn(string space) => $"/{Group}/namespaces/{space}/{Plural}";
}
