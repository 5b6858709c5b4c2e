using System.Net.Security;

namespace Tenet.Client.Calls;

/// <summary>
/// An endpoint as users write it: <c>host:port</c>, <c>http://…</c>, <c>https://…</c>, <c>unix:path</c>, <c>unix://path</c>,
/// <c>unixs://path</c>.
/// </summary>
/// <param name="Text">The text as it was written.</param>
/// <param name="Root">Scheme and authority of the requests.</param>
/// <param name="SocketPath">The path of the socket file, for a unix socket.</param>
internal sealed record EndpointAddress(string Text, Uri Root, string? SocketPath)
{
    /// <summary>Parses an endpoint. Without a scheme, TLS is used if it is configured.</summary>
    /// <exception cref="FormatException">The endpoint is malformed.</exception>
    public static EndpointAddress Parse(string text, bool hasTls)
    {
        if (TrySocketPath(text, "unix:") is { } plain)
            return new EndpointAddress(text, new Uri("http://localhost"), plain);
        if (TrySocketPath(text, "unixs:") is { } secured)
            return new EndpointAddress(text, new Uri("https://localhost"), secured);

        string url = text.Contains("://", StringComparison.Ordinal) ? text : $"{(hasTls ? "https" : "http")}://{text}";
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) || (parsed.Scheme != Uri.UriSchemeHttp && parsed.Scheme != Uri.UriSchemeHttps) || parsed.Host.Length == 0)
            throw new FormatException($"'{text}' is not an endpoint; expected host:port, http://, https://, unix: or unixs:");
        return new EndpointAddress(text, new Uri(parsed.GetLeftPart(UriPartial.Authority)), null);
    }

    /// <summary>True if <see cref="Parse"/> accepts the text; otherwise <paramref name="problem"/> is the reason.</summary>
    public static bool IsOne(string text, out string problem)
    {
        problem = "";
        try
        {
            Parse(text, hasTls: false);
        }
        catch (FormatException failure)
        {
            problem = failure.Message;
        }

        return problem.Length == 0;
    }

    /// <summary>True if an endpoint is reached with TLS. It need not be well-formed.</summary>
    public static bool UsesTls(string text, bool hasTls) =>
        text.StartsWith("https://", StringComparison.OrdinalIgnoreCase)
        || text.StartsWith("unixs:", StringComparison.Ordinal)
        || (hasTls && !text.StartsWith("unix:", StringComparison.Ordinal) && !text.Contains("://", StringComparison.Ordinal));

    /// <summary>HttpClient takes the name to verify from the request's authority; gRPC takes the authority from that name.</summary>
    public Uri RootFor(SslClientAuthenticationOptions? tls) => Root.Scheme == Uri.UriSchemeHttps && tls?.TargetHost is { Length: > 0 } name ? new Uri($"https://{name}") : Root;

    private static string? TrySocketPath(string text, string scheme)
    {
        if (!text.StartsWith(scheme, StringComparison.Ordinal))
            return null;
        string path = text[scheme.Length..];
        path = path.StartsWith("//", StringComparison.Ordinal) ? path[2..] : path;
        return path.Length > 0 ? path : throw new FormatException($"'{text}' contains no socket path");
    }
}
