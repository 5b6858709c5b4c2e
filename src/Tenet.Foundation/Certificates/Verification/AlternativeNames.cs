using System.Formats.Asn1;
using System.Net;
using System.Text;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>The kinds of names that Go understands, by their tags in a GeneralName.</summary>
internal enum NameKind
{
    Other = 0,
    Email = 1,
    Dns = 2,
    Uri = 6,
    Address = 7,
}

/// <summary>The subject alternative names of a certificate. Only they say which hosts it is for; the common name does not.</summary>
internal sealed class AlternativeNames
{
    private readonly List<string> _dns = [];
    private readonly List<IPAddress> _addresses = [];
    private readonly List<string> _emails = [];
    private readonly List<string> _uris = [];
    private readonly List<string> _uriHosts = [];

    public AlternativeNames(ReadOnlyMemory<byte> raw)
    {
        Raw = raw;
        for (AsnReader names = Der.Reader(raw).ReadSequence(); names.HasData;)
        {
            (Asn1Tag tag, byte[] content) = names.ReadAny();
            switch (KindOf(tag))
            {
                case NameKind.Email:
                    _emails.Add(Der.AsciiText(content));
                    break;
                case NameKind.Dns:
                    _dns.Add(Der.AsciiText(content));
                    break;
                case NameKind.Uri:
                    _uris.Add(Der.AsciiText(content));
                    _uriHosts.Add(NameSyntax.HostOfUri(_uris[^1]));
                    break;
                case NameKind.Address:
                    Der.Require(content.Length is 4 or 16, $"cannot parse IP address of length {content.Length}");
                    _addresses.Add(new IPAddress(content));
                    break;
            }
        }
    }

    private AlternativeNames()
    {
    }

    public static AlternativeNames None { get; } = new();

    public ReadOnlyMemory<byte> Raw { get; }

    public IReadOnlyList<string> Dns => _dns;

    public IReadOnlyList<IPAddress> Addresses => _addresses;

    public IReadOnlyList<string> Emails => _emails;

    public IReadOnlyList<string> Uris => _uris;

    /// <summary>The host of each URI; empty if it has none.</summary>
    public IReadOnlyList<string> UriHosts => _uriHosts;

    public int Count => _dns.Count + _addresses.Count + _emails.Count + _uriHosts.Count;

    public static NameKind KindOf(Asn1Tag tag) =>
        tag is { TagClass: TagClass.ContextSpecific, IsConstructed: false, TagValue: 1 or 2 or 6 or 7 } ? (NameKind)tag.TagValue : NameKind.Other;

    /// <summary>True if the certificate is for this host name or IP address.</summary>
    public bool Cover(string host) => NameSyntax.AddressOf(host) is { } address ? Cover(address) : _dns.Exists(pattern => Matches(pattern, host));

    public bool Cover(IPAddress address) => _addresses.Exists(one => one.MapToIPv6().GetAddressBytes().AsSpan().SequenceEqual(address.MapToIPv6().GetAddressBytes()));

    private static bool Matches(string pattern, string host)
    {
        string name = host.EndsWith('.') ? host[..^1] : host;
        bool isWildcard = pattern.StartsWith("*.", StringComparison.Ordinal);
        if (!NameSyntax.IsHostName(name) || !NameSyntax.IsHostName(isWildcard ? pattern[2..] : pattern))
            return name.Length > 0 && Ascii.EqualsIgnoreCase(pattern, host);
        if (!isWildcard)
            return Ascii.EqualsIgnoreCase(pattern, name);

        // The star stands for exactly one label.
        int dot = name.IndexOf('.', StringComparison.Ordinal);
        return dot > 0 && Ascii.EqualsIgnoreCase(pattern.AsSpan(1), name.AsSpan(dot));
    }
}
