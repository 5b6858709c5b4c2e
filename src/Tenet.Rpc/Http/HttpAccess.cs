using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Rpc.Gateway;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Http;

/// <summary>The access rules for the pages of a client listener: the checks of host and origin, and the CORS headers (docs/spec/api.md, 4.6).</summary>
/// <param name="AllowedOrigins">Origins whose web pages may send requests; <c>*</c> is all.</param>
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

    /// <summary>Receives a line for each refused host or origin.</summary>
    public ILog Log { get; init; } = NoLog.Instance;

    /// <summary>Gets the connection, the path and the reason of each request that is refused here. It must not block.</summary>
    internal Action<ConnectionAccount, string, string>? Refused { get; init; }

    /// <summary>The member's advertised client URLs. A page at one of their names is the member's own.</summary>
    internal IReadOnlyList<string> OwnUrls { get; init; } = [];

    /// <summary>The prefix of pages that make calls for their caller. The gateway's rules hold for them.</summary>
    internal string? CallingPages { get; init; }

    /// <summary>
    /// Lets the gateway accept certificates that name users, except from pages of other origins. It gets the headers and the path, and returns true
    /// if the request acts as that user. Null for etcd's rule.
    /// </summary>
    internal Func<IHeaderDictionary, string, bool>? ActsAsCertificate { get; init; }

    /// <summary>True on metrics addresses. As in etcd, they take any host, send no CORS headers, and leave OPTIONS to the page.</summary>
    internal bool ChecksOnlyOrigin { get; init; }

    /// <summary>
    /// Without TLS, the Host header must be on the allow list. A page's origin must be listed or the member's own. With TLS, gateway requests are
    /// refused if the certificate's common name would be a user name, unless <see cref="ActsAsCertificate"/> accepts it.
    /// </summary>
    internal EndpointReply? Refuse(IFeatureCollection features, string path)
    {
        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        IHeaderDictionary headers = request.Headers;
        TlsSession? tls = features.Get<TlsSession>();
        if (tls is null && !ChecksOnlyOrigin && !HostIsAllowed(headers.Host.ToString(), out string host))
        {
            Log.Warn("rejecting HTTP request to prevent DNS rebinding attacks", new LogField("host", host));
            Report(features, path, $"host {host} is not in --host-whitelist");
            return EndpointReply.Error(421, UnknownHost(host));
        }

        // Browsers send simple requests and open WebSockets without asking, so CORS headers alone do not stop a page.
        string origin = WebPages.OriginOf(request.Method, headers, isTls: tls is not null);
        if (origin.Length > 0 && !IsListed(origin) && !IsOwn(origin, headers.Host.ToString(), isTls: tls is not null) && !IsOwnBehindProxy(origin, headers))
        {
            Log.Warn("rejecting HTTP request from a web page of another origin", new LogField("origin", origin));
            Report(features, path, $"origin {origin} is not in --cors");
            return EndpointReply.Error(403, "Web pages of this origin may not call the member. To allow them, add the origin to --cors. If it names the member, add that name to --host-whitelist.");
        }

        if (tls?.CommonName is not { Length: > 0 } name || !MakesCalls(path))
            return null;
        if (ActsAsCertificate is not null && !IsFromForeignPage(headers))
        {
            if (ActsAsCertificate(headers, path))
                features.Set(new CertifiedCaller(name));
            return null;
        }

        if (NamesAreUsers?.Invoke() != true)
            return null;
        Report(features, path, "the gateway takes no certificate that names a user");
        return EndpointReply.Error(400, "CommonName of client sending a request against gateway will be ignored and not used as expected");
    }

    internal void AddHeaders(IHeaderDictionary request, IHeaderDictionary response)
    {
        string origin = request.Origin.ToString();
        if (AllowedOrigins.Contains("*"))
            origin = "*";
        else if (origin.Length == 0 || !IsListed(origin))
            return;
        response.AccessControlAllowMethods = "POST, GET, OPTIONS, PUT, DELETE";
        response.AccessControlAllowOrigin = origin;
        response.AccessControlAllowHeaders = "accept, content-type, authorization";
    }

    /// <summary>
    /// Behind a reverse proxy, the origin of the member's own page differs from the Host. The browser then vouches for it in a header that no page can
    /// set. That counts only for an origin that DNS rebinding cannot forge.
    /// </summary>
    private static bool IsOwnBehindProxy(string origin, IHeaderDictionary headers) =>
        headers["Sec-Fetch-Site"] == "same-origin" && Uri.TryCreate(origin, UriKind.Absolute, out Uri? page) && (page.Scheme == Uri.UriSchemeHttps || page.IsLoopback);

    /// <summary>Browsers send certificates unasked, so the list of origins does not count here. No page can set or remove these headers.</summary>
    private bool IsFromForeignPage(IHeaderDictionary headers)
    {
        if (headers["Sec-Fetch-Site"].ToString() is not ("" or "same-origin"))
            return true;
        return headers.Origin.Count > 0 && !IsOwn(headers.Origin.ToString(), headers.Host.ToString(), isTls: true);
    }

    private bool MakesCalls(string path) =>
        path.StartsWith(JsonGateway.Root, StringComparison.Ordinal) || (CallingPages is not null && path.StartsWith(CallingPages, StringComparison.Ordinal));

    private void Report(IFeatureCollection features, string path, string reason) => Refused?.Invoke(features.GetRequiredFeature<ConnectionAccount>(), path, reason);

    private bool IsListed(string origin) => AllowedOrigins.Any(listed => listed == "*" || Origins.AreSame(listed, origin));

    /// <summary>
    /// True for a page from the address that the request goes to. With TLS, the browser has checked that name against the certificate. Without TLS,
    /// another site can point its own name at the member (DNS rebinding), so the name must be known to be the member's.
    /// </summary>
    private bool IsOwn(string origin, string host, bool isTls)
    {
        bool isSecurePage = Origins.AreSame(origin, "https://" + host);
        if (isTls)
            return isSecurePage;
        // A proxy that ends TLS makes a secure page of a plain address.
        return (isSecurePage || Origins.AreSame(origin, "http://" + host)) && IsOwnName(Origins.NameOf(host));
    }

    private bool IsOwnName(string name) =>
        Origins.NeedsNoDns(name)
        || (name != "*" && AllowedHosts.Contains(name, StringComparer.OrdinalIgnoreCase))
        || OwnUrls.Any(url => Uri.TryCreate(url, UriKind.Absolute, out Uri? own) && own.IdnHost.Equals(name, StringComparison.OrdinalIgnoreCase));

    private bool HostIsAllowed(string header, out string host)
    {
        host = Origins.NameOf(header);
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
