using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Logging;
using Tenet.Rpc.Gateway;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Http;

/// <summary>The access rules for the pages of a client listener: the host check and the CORS headers (docs/spec/api.md, 4.6).</summary>
/// <param name="AllowedOrigins">Origins that may read the answers; <c>*</c> is all.</param>
/// <param name="AllowedHosts">Names under which the member may be addressed; empty or <c>*</c> is all.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HttpAccess(IReadOnlyList<string> AllowedOrigins, IReadOnlyList<string> AllowedHosts)
{
    /// <summary>etcd's default: access for all.</summary>
    public static HttpAccess Everybody { get; } = new(["*"], ["*"]);

    /// <summary>
    /// Returns true if the common names of client certificates currently count as user names. The gateway does not pass such a name on, so a caller
    /// that presents one is refused there instead of being treated as anonymous. Null if common names never count.
    /// </summary>
    public Func<bool>? NamesAreUsers { get; init; }

    /// <summary>Receives a line for each refused host.</summary>
    public ILog Log { get; init; } = NoLog.Instance;

    /// <summary>
    /// Without TLS, the Host header must be on the allow list. With TLS, gateway requests are refused if the certificate's common name would be a
    /// user name.
    /// </summary>
    internal EndpointReply? Refuse(IHttpRequestFeature request, string path, TlsSession? tls)
    {
        if (tls is not null)
        {
            return tls.CommonName is { Length: > 0 } && path.StartsWith(JsonGateway.Root, StringComparison.Ordinal) && NamesAreUsers?.Invoke() == true
                ? EndpointReply.Error(400, "CommonName of client sending a request against gateway will be ignored and not used as expected")
                : null;
        }

        if (HostIsAllowed(request.Headers.Host.ToString(), out string host))
            return null;
        Log.Warn("rejecting HTTP request to prevent DNS rebinding attacks", new LogField("host", host));
        return EndpointReply.Error(421, UnknownHost(host));
    }

    internal void AddHeaders(IHeaderDictionary request, IHeaderDictionary response)
    {
        string origin = request.Origin.ToString();
        if (AllowedOrigins.Contains("*"))
            origin = "*";
        else if (origin.Length == 0 || !AllowedOrigins.Contains(origin))
            return;
        response.AccessControlAllowMethods = "POST, GET, OPTIONS, PUT, DELETE";
        response.AccessControlAllowOrigin = origin;
        response.AccessControlAllowHeaders = "accept, content-type, authorization";
    }

    private bool HostIsAllowed(string header, out string host)
    {
        host = HostString.FromUriComponent(header).Host.Trim('[', ']');
        return AllowedHosts.Count == 0 || AllowedHosts.Contains("*") || AllowedHosts.Contains(host);
    }

    private static string UnknownHost(string host) =>
        $"""

        etcd received your request, but the Host header was unrecognized.

        Either use TLS, where any host is accepted, or allow this one:
          - e.g. etcd --host-whitelist "{host}"

        The check keeps web pages from reaching the member by DNS rebinding (CVE-2018-5702).

        """;
}
