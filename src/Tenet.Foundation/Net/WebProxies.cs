using System.Net;

namespace Tenet.Foundation.Net;

/// <summary>
/// Chooses a web proxy by <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c> and <c>NO_PROXY</c>, with the rules of Go (docs/operations/network.md). .NET's own
/// rules know neither address ranges nor <c>*</c>, and send calls for localhost to the proxy.
/// </summary>
/// <param name="variables">Reads an environment variable.</param>
internal sealed class WebProxies(Func<string, string?> variables) : IWebProxy, ICredentials
{
    private readonly Uri? _forHttp = ProxyOf(Read(variables, "HTTP_PROXY"));
    private readonly Uri? _forHttps = ProxyOf(Read(variables, "HTTPS_PROXY"));
    private readonly string[] _exceptions = Read(variables, "NO_PROXY").ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Sends everything directly.</summary>
    public static WebProxies None { get; } = new(static _ => null);

    public static WebProxies OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    public bool IsEmpty => _forHttp is null && _forHttps is null;

    ICredentials? IWebProxy.Credentials
    {
        get => this;
        set => throw new NotSupportedException("the credentials are those in the URL of the proxy");
    }

    /// <summary>Gets the proxy for a connection, which is that for https whatever it carries, as in gRPC; null for none.</summary>
    public Uri? ForTunnel(string host, int port) => Choose(_forHttps, host, port);

    /// <summary>Gets the proxy for a request; null for none.</summary>
    public Uri? GetProxy(Uri destination) => Choose(destination.Scheme == Uri.UriSchemeHttps ? _forHttps : _forHttp, destination.IdnHost, destination.Port);

    public bool IsBypassed(Uri host) => GetProxy(host) is null;

    /// <summary>Gets the user and the password of a proxy; null if its URL has none.</summary>
    public NetworkCredential? GetCredential(Uri uri, string authType)
    {
        if (Array.Find([_forHttps, _forHttp], proxy => proxy is { UserInfo.Length: > 0 } && proxy.Authority == uri.Authority) is not { } known)
            return null;
        string[] parts = known.UserInfo.Split(':', 2);
        return new NetworkCredential(Uri.UnescapeDataString(parts[0]), Uri.UnescapeDataString(parts.ElementAtOrDefault(1) ?? ""));
    }

    private static string Read(Func<string, string?> variables, string name) => variables(name) is { Length: > 0 } text ? text : variables(name.ToLowerInvariant()) ?? "";

    /// <summary>As in Go, the scheme may be missing, a password may have an @, and what is no URL is ignored.</summary>
    private static Uri? ProxyOf(string text)
    {
        if (text.Length == 0)
            return null;
        int host = Math.Max(0, text.LastIndexOf('@'));
        string escaped = text[..host].Replace("@", "%40", StringComparison.Ordinal) + text[host..];
        return Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? escaped : "http://" + escaped.Trim(), UriKind.Absolute, out Uri? url) ? url : null;
    }

    private static bool IsThisMachine(IPAddress address) => IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static bool Covers(string exception, IPAddress address, int port)
    {
        if (exception.Split('/') is [var first, var length])
            return IPAddress.TryParse(first, out IPAddress? start) && byte.TryParse(length, out byte bits) && SharePrefix(start.GetAddressBytes(), address.GetAddressBytes(), bits);
        return IPEndPoint.TryParse(exception, out IPEndPoint? end) && end.Address.Equals(address) && (end.Port == 0 || end.Port == port);
    }

    /// <summary>The runtime's IPNetwork can refuse a range such as 10.1.2.3/8, which Go takes.</summary>
    private static bool SharePrefix(byte[] one, byte[] other, int bits) =>
        one.Length == other.Length && bits <= 8 * one.Length && Enumerable.Range(0, bits).All(bit => ((one[bit / 8] ^ other[bit / 8]) & (0x80 >> (bit % 8))) == 0);

    private static bool Covers(string exception, string name, int port)
    {
        string[] parts = exception.Split(':', 2);
        if (parts is [_, { Length: > 0 } only] && only != $"{port}")
            return false;
        string domain = parts[0].StartsWith("*.", StringComparison.Ordinal) ? parts[0][1..] : parts[0];
        return name == domain || name.EndsWith(domain.StartsWith('.') ? domain : "." + domain, StringComparison.Ordinal);
    }

    /// <summary>The result has no password, because error messages quote it.</summary>
    private Uri? Choose(Uri? proxy, string host, int port) => proxy is null || IsDirect(host.TrimEnd('.').ToLowerInvariant(), port) ? null : new Uri($"{proxy.Scheme}://{proxy.Authority}");

    private bool IsDirect(string host, int port)
    {
        if (host == "localhost" || _exceptions.Contains("*"))
            return true;
        if (IPAddress.TryParse(host, out IPAddress? address))
            return IsThisMachine(address) || _exceptions.Any(exception => Covers(exception, address, port));
        return _exceptions.Any(exception => Covers(exception, host, port));
    }
}
