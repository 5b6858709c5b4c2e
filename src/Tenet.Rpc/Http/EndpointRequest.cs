using System.Net;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Http;

/// <summary>A request for a page.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Path">The decoded path.</param>
/// <param name="Query">The query string as sent, without the question mark.</param>
/// <param name="Cancellation">
/// Fires when the caller has disconnected. Over HTTP/1 it fires a few seconds later, because the caller may have closed only its sending side.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EndpointRequest(string Method, string Path, string Query, CancellationToken Cancellation)
{
    /// <summary>Whether the answer may be compressed with gzip.</summary>
    public bool TakesGzip { get; init; }

    /// <summary>The connection's TLS; null without.</summary>
    internal TlsSession? Tls { get; init; }

    /// <summary>The Authorization header; empty for none.</summary>
    internal string Authorization { get; init; } = "";

    /// <summary>True if the answer must name neither callers nor keys.</summary>
    internal bool HidesNames { get; init; }

    /// <summary>Whether a query parameter is given, with or without value.</summary>
    public bool QueryHas(string name) => QueryValues(name).Count > 0;

    /// <summary>All values of a query parameter, in order; empty if it is absent.</summary>
    public IReadOnlyList<string> QueryValues(string name)
    {
        List<string> values = new();
        foreach (string pair in Query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            // As in Go: a pair with a semicolon is dropped.
            if (pair.Contains(';', StringComparison.Ordinal))
                continue;
            int equals = pair.IndexOf('=', StringComparison.Ordinal);
            string key = equals < 0 ? pair : pair[..equals];
            if (WebUtility.UrlDecode(key) == name)
                values.Add(equals < 0 ? "" : WebUtility.UrlDecode(pair[(equals + 1)..]));
        }

        return values;
    }
}
