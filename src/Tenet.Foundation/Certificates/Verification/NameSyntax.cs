using System.Net;
using System.Net.Sockets;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>The syntax of names in certificates. The runtime's parsers accept more and rewrite what they read, so two readers could see two names.</summary>
internal static class NameSyntax
{
    /// <summary>True for a name that wildcards may match.</summary>
    public static bool IsHostName(string name) =>
        Array.TrueForAll(name.Split('.'), static label => label is [not '-', ..] && ConsistsOf(label, "-_"));

    /// <summary>True for a name that constraints can be applied to: empty, or labels of visible characters.</summary>
    public static bool IsDomain(string name) =>
        name.Length == 0 || Array.TrueForAll(name.Split('.'), static label => label.Length > 0 && label.All(static one => one is > ' ' and <= '~'));

    /// <summary>Reads an IP address in its usual form; null for anything else, such as "127.1".</summary>
    public static IPAddress? AddressOf(string host)
    {
        string text = host is ['[', .. var inner, ']'] ? inner : host;
        if (!ConsistsOf(text, ".:") || !IPAddress.TryParse(text, out IPAddress? address))
            return null;
        return address.AddressFamily == AddressFamily.InterNetworkV6 || address.ToString() == text ? address : null;
    }

    /// <summary>Splits an email address; null if it is malformed. Quoted and escaped forms count as malformed.</summary>
    public static (string Local, string Domain)? MailboxOf(string email)
    {
        if (email.Split('@') is not [{ Length: > 0 } local, { Length: > 0 } domain])
            return null;
        return IsDomain(local) && ConsistsOf(local, "!#$%&'*+-/=?^_`{|}~.") && IsDomain(domain) ? (local, domain) : null;
    }

    /// <summary>Gets the host of a URI (RFC 3986, 3) without its port; empty if it has none.</summary>
    /// <exception cref="FormatException">The URI is malformed.</exception>
    public static string HostOfUri(string uri)
    {
        const string Problem = "cannot parse URI";
        Der.Require(!uri.Any(char.IsControl) && uri.Split('%').Skip(1).All(StartsWithHexByte), Problem);
        string rest = uri.Split('?', '#')[0];
        if (rest.Split('/')[0].Split(':') is [var scheme, _, ..])
        {
            Der.Require(scheme is [var first, ..] && char.IsAsciiLetter(first) && ConsistsOf(scheme, "+-."), Problem);
            rest = rest[(scheme.Length + 1)..];
        }

        if (!rest.StartsWith("//", StringComparison.Ordinal))
            return "";
        string authority = rest[2..].Split('/')[0];
        int at = authority.LastIndexOf('@');
        Der.Require(ConsistsOf(authority[..(at + 1)], "-._~!$&'()*+,;=:%@"), Problem);
        string hostAndPort = authority[(at + 1)..];
        int colon = hostAndPort.EndsWith(']') ? -1 : hostAndPort.LastIndexOf(':');
        string host = colon < 0 ? hostAndPort : hostAndPort[..colon];
        Der.Require(colon < 0 || hostAndPort[(colon + 1)..].All(char.IsAsciiDigit), Problem);
        bool isHost = host.StartsWith('[') ? AddressOf(host)?.AddressFamily == AddressFamily.InterNetworkV6 : ConsistsOf(host, "-._~!$&'()*+,;=");
        Der.Require(isHost && IsDomain(hostAndPort), Problem);
        return host;
    }

    private static bool ConsistsOf(string text, string besideLettersAndDigits) =>
        text.All(one => char.IsAsciiLetterOrDigit(one) || besideLettersAndDigits.Contains(one, StringComparison.Ordinal));

    private static bool StartsWithHexByte(string text) => text is [var high, var low, ..] && char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low);
}
