using System.Net;
using Microsoft.AspNetCore.Http;

namespace Tenet.Rpc.Http;

/// <summary>Compares the origins of web pages (RFC 6454).</summary>
internal static class Origins
{
    /// <summary>True if both have the same scheme, host and port. <c>--cors</c> demands a port, and browsers leave out a default port.</summary>
    public static bool AreSame(string one, string other) => Plain(one).Equals(Plain(other), StringComparison.OrdinalIgnoreCase);

    /// <summary>The name or address in a Host header, without port and brackets.</summary>
    public static string NameOf(string host) => new HostString(host).Host.Trim('[', ']');

    /// <summary>True if no DNS server decides where the name leads, so that another site cannot point it at this machine.</summary>
    public static bool NeedsNoDns(string name) => name.Equals("localhost", StringComparison.OrdinalIgnoreCase) || IPAddress.TryParse(name, out _);

    private static ReadOnlySpan<char> Plain(ReadOnlySpan<char> origin)
    {
        string defaultPort = origin.StartsWith("https:", StringComparison.OrdinalIgnoreCase) ? ":443" : ":80";
        return origin.EndsWith(defaultPort, StringComparison.Ordinal) ? origin[..^defaultPort.Length] : origin;
    }
}
