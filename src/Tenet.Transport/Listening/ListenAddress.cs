using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Tenet.Transport.Listening;

/// <summary>A parsed listen URL.</summary>
/// <param name="EndPoint">The address to bind.</param>
/// <param name="Url">The original URL.</param>
/// <param name="Secure">True if the scheme requires TLS.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ListenAddress(EndPoint EndPoint, string Url, bool Secure)
{
    /// <summary>Parses a URL.</summary>
    /// <exception cref="ArgumentException">The URL cannot be listened on; the message is the reason.</exception>
    public static ListenAddress Parse(string url)
    {
        int split = url.IndexOf("://", StringComparison.Ordinal);
        if (split <= 0)
            throw new ArgumentException($"listen URL {url}: no scheme (http://, https://, unix:// or unixs://)");
        string rest = url[(split + 3)..];
        return url[..split].ToLowerInvariant() switch
        {
            "http" => new(ParseTcp(url, rest), url, Secure: false),
            "https" => new(ParseTcp(url, rest), url, Secure: true),
            "unix" or "unixs" when rest.Length == 0 => throw new ArgumentException($"listen URL {url}: no path"),
            "unix" => new(new UnixDomainSocketEndPoint(rest), url, Secure: false),
            "unixs" => new(new UnixDomainSocketEndPoint(rest), url, Secure: true),
            string scheme => throw new ArgumentException($"listen URL {url}: unknown scheme {scheme}"),
        };
    }

    /// <summary>The address in the format of Go's listeners: <c>tcp 127.0.0.1:2379</c>, <c>unix /run/etcd.sock</c>.</summary>
    public string Named => EndPoint is IPEndPoint ? $"tcp {EndPoint}" : $"unix {EndPoint}";

    /// <summary>Gets the URL with the address that was actually bound. A wildcard keeps the form in which it was given.</summary>
    public string UrlOf(EndPoint bound)
    {
        if (bound is not IPEndPoint shown)
            return Url;
        if (ListenSocket.IsWildcard(shown) && EndPoint is IPEndPoint given)
            shown = new IPEndPoint(given.Address, shown.Port);
        return $"{(Secure ? "https" : "http")}://{shown}";
    }

    /// <summary>Parses one of a server's URLs. <c>0.0.0.0</c> leaves IPv6 to another URL with the same port, because both could not be bound.</summary>
    internal static ListenAddress ParseAmong(string url, IEnumerable<string> all)
    {
        ListenAddress address = Parse(url);
        if (address.EndPoint is not IPEndPoint { Port: > 0 } own || !own.Address.Equals(IPAddress.Any))
            return address;
        bool sharesPort = all.Any(other => Parse(other).EndPoint is IPEndPoint { AddressFamily: AddressFamily.InterNetworkV6 } end && end.Port == own.Port);
        return sharesPort ? address with { EndPoint = new Ipv4Wildcard(own.Port) } : address;
    }

    private static IPEndPoint ParseTcp(string url, string rest)
    {
        string authority = rest.TrimEnd('/');
        int colon = authority.LastIndexOf(':');
        if (colon < 0 || !ushort.TryParse(authority.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            throw new ArgumentException($"listen URL {url}: it must end with :PORT");
        string host = authority[..colon].Trim('[', ']');
        if (host.Length == 0)
            return new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, port);
        if (host == "localhost")
            return new IPEndPoint(IPAddress.Loopback, port);
        if (IPAddress.TryParse(host, out IPAddress? address))
            return new IPEndPoint(address, port);
        throw new ArgumentException($"listen URL {url}: {host} is not an IP address");
    }
}
