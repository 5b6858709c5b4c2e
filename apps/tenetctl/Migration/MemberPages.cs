using System.Net;
using System.Net.Security;
using System.Text.Json;
using Tenet.Client.Calls;
using Tenet.Foundation.Net;

namespace Tenet.Ctl.Migration;

/// <summary>What only a member's HTTP pages tell.</summary>
/// <param name="Id">The member's ID, in hex.</param>
/// <param name="IsTenet">False for etcd. Tenet's status has a version of etcd.</param>
/// <param name="ClusterVersion">Null while it is not decided.</param>
/// <param name="ServesV2">True if the v2 API is on.</param>
/// <param name="HasV2Keys">True if that API shows keys.</param>
internal sealed record PageFacts(string Id, bool IsTenet, Version? ClusterVersion, bool ServesV2 = false, bool HasV2Keys = false)
{
    /// <summary>True if users or roles were ever made. Asking whether authentication is on would add an entry to the log.</summary>
    public bool HasUsers { get; init; }
}

/// <summary>Reads <c>/metrics</c>, <c>/version</c> and <c>/v2/keys</c>. It sends no token.</summary>
internal static class MemberPages
{
    /// <summary>Null if a page cannot be read.</summary>
    public static async Task<PageFacts?> ReadAsync(Outgoing outgoing, string url, SslClientAuthenticationOptions? tls, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            using HttpClient http = PageClient.For(outgoing, url, tls, timeout);
            return await ReadAsync(http, cancellation);
        }
        catch (Exception failure) when (failure is HttpRequestException or FormatException or TaskCanceledException { InnerException: TimeoutException })
        {
            return null;
        }
    }

    public static async Task<PageFacts?> ReadAsync(HttpClient http, CancellationToken cancellation)
    {
        string[] metrics = (await http.GetStringAsync("/metrics", cancellation)).Split('\n');
        if (LabelOf(metrics, "etcd_server_id") is not { } id || LabelOf(metrics, "etcd_server_go_version") is not { } runtime)
            return null;
        if (ClusterVersionIn(await http.GetStringAsync("/version", cancellation)) is not { } cluster)
            return null;
        using HttpResponseMessage keys = await http.GetAsync("/v2/keys", cancellation);
        if (keys.StatusCode is not (HttpStatusCode.OK or HttpStatusCode.Unauthorized or HttpStatusCode.NotFound))
            return null;
        bool hasKeys = (await keys.Content.ReadAsStringAsync(cancellation)).Contains("\"nodes\"", StringComparison.Ordinal);
        return new(id, runtime.StartsWith(".NET", StringComparison.Ordinal), MemberFacts.ReleaseOf(cluster), keys.StatusCode != HttpStatusCode.NotFound, hasKeys)
        {
            HasUsers = metrics.Any(static line => line.Split(' ') is ["etcd_debugging_auth_revision", not ("0" or "1")]),
        };
    }

    private static string? ClusterVersionIn(string page)
    {
        try
        {
            return JsonElement.Parse(page).TryGetProperty("etcdcluster", out JsonElement cluster) ? cluster.ToString() : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>The label of the series that is 1.</summary>
    private static string? LabelOf(string[] metrics, string name) =>
        Array.Find(metrics, line => line.StartsWith(name + "{", StringComparison.Ordinal) && line.EndsWith("\"} 1", StringComparison.Ordinal))?.Split('"')[1];
}
