using System.Formats.Asn1;
using System.Net;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>The names that certificates below a CA may have (RFC 5280, 4.2.1.10). They bind every name, not only the one that was asked for.</summary>
internal sealed class NameConstraints
{
    private readonly Subtrees _permitted;
    private readonly Subtrees _excluded;

    public NameConstraints(AsnReader value)
    {
        AsnReader fields = value.ReadSequence();
        _permitted = new Subtrees(fields.OptionalSequence(0));
        _excluded = new Subtrees(fields.OptionalSequence(1));
        value.ThrowIfNotEmpty();
        fields.ThrowIfNotEmpty();
        Der.Require(Count > 0, "empty name constraints extension");
    }

    public int Count => _permitted.Count + _excluded.Count;

    /// <summary>True if there are constraints that cannot be checked, such as those on directory names.</summary>
    public bool HasUnknownKinds => _permitted.HasUnknownKinds || _excluded.HasUnknownKinds;

    /// <summary>Gets the reason why one of the names is not allowed; null if all are.</summary>
    public string? Problem(AlternativeNames names) =>
        names.Addresses.Select(AddressProblem)
            .Concat(names.Dns.Select(DnsProblem))
            .Concat(names.UriHosts.Select(UriProblem))
            .Concat(names.Emails.Select(EmailProblem))
            .FirstOrDefault(static problem => problem is not null);

    private string? AddressProblem(IPAddress address) =>
        Judge($"IP address \"{address}\"", static trees => trees.Networks, network => network.Contains(address), network => network.Contains(address));

    private string? DnsProblem(string name) => NameSyntax.IsDomain(name)
        ? Judge($"DNS name \"{name}\"", static trees => trees.Dns, domain => IsWithin(name, domain), domain => Touches(name, domain))
        : $"cannot parse dnsName \"{name}\"";

    private string? UriProblem(string host) => host.Length > 0 && NameSyntax.IsDomain(host) && NameSyntax.AddressOf(host) is null
        ? Judge($"URI host \"{host}\"", static trees => trees.UriHosts, domain => IsWithin(host, domain), domain => Touches(host, domain))
        : $"URI with host \"{host}\" cannot be matched against constraints";

    private string? EmailProblem(string email)
    {
        if (NameSyntax.MailboxOf(email) is not (string local, string domain))
            return $"cannot parse rfc822Name \"{email}\"";
        bool Fits(string constraint, Func<string, string, bool> fitsDomain) => constraint.Split('@') is [var onlyLocal, var onlyDomain]
            ? local == onlyLocal && domain.Equals(onlyDomain, StringComparison.OrdinalIgnoreCase)
            : fitsDomain(domain, constraint);
        return Judge($"email address \"{email}\"", static trees => trees.Emails, constraint => Fits(constraint, IsWithin), constraint => Fits(constraint, Touches));
    }

    private string? Judge<T>(string name, Func<Subtrees, List<T>> ofKind, Predicate<T> permits, Predicate<T> excludes)
    {
        if (ofKind(_permitted) is { Count: > 0 } permitted && !permitted.Exists(permits))
            return $"{name} is not permitted by any constraint";
        int found = ofKind(_excluded).FindIndex(excludes);
        return found < 0 ? null : $"{name} is excluded by constraint \"{ofKind(_excluded)[found]}\"";
    }

    /// <summary>"a.org" stands for itself and all names below it, ".a.org" only for those below it, and "" for all names.</summary>
    private static bool IsWithin(string name, string domain)
    {
        if (!name.EndsWith(domain, StringComparison.OrdinalIgnoreCase))
            return false;
        return domain is "" or ['.', ..] || name.Length == domain.Length || name[^(domain.Length + 1)] == '.';
    }

    /// <summary>True if the name is within the domain, or is a wildcard that could stand for it.</summary>
    private static bool Touches(string name, string domain) =>
        IsWithin(name, domain)
        || (name.StartsWith('*') && name.Split('.', 2) is [_, var parent] && domain.Split('.', 2) is [_, var above] && parent.Equals(above, StringComparison.OrdinalIgnoreCase));

    private sealed class Subtrees
    {
        public Subtrees(AsnReader? list)
        {
            for (; list is { HasData: true }; Count++)
            {
                (Asn1Tag tag, byte[] content) = list.ReadSequence().ReadAny();
                Add(AlternativeNames.KindOf(tag), content);
            }
        }

        public int Count { get; }

        public bool HasUnknownKinds { get; private set; }

        public List<string> Dns { get; } = [];

        public List<string> UriHosts { get; } = [];

        public List<string> Emails { get; } = [];

        public List<Network> Networks { get; } = [];

        private void Add(NameKind kind, byte[] content)
        {
            switch (kind)
            {
                case NameKind.Dns:
                    Dns.Add(Domain(content));
                    break;
                case NameKind.Uri:
                    UriHosts.Add(Domain(content));
                    Der.Require(NameSyntax.AddressOf(UriHosts[^1]) is null, "a URI constraint cannot be an IP address");
                    break;
                case NameKind.Email when content.AsSpan().Contains((byte)'@'):
                    Emails.Add(Der.AsciiText(content));
                    Der.Require(NameSyntax.MailboxOf(Emails[^1]) is not null, "failed to parse rfc822Name constraint");
                    break;
                case NameKind.Email:
                    Emails.Add(Domain(content));
                    break;
                case NameKind.Address:
                    Networks.Add(Network.Read(content));
                    break;
                default:
                    HasUnknownKinds = true;
                    break;
            }
        }

        private static string Domain(byte[] content)
        {
            string domain = Der.AsciiText(content);
            Der.Require(domain != "." && NameSyntax.IsDomain(domain.StartsWith('.') ? domain[1..] : domain), "failed to parse a name constraint");
            return domain;
        }
    }

    /// <summary>An address and the number of its leading bits that count. IPv4 and IPv6 never match each other.</summary>
    private sealed record Network(byte[] Address, int Bits)
    {
        /// <summary>Reads an address that is followed by its mask.</summary>
        public static Network Read(byte[] content)
        {
            Der.Require(content.Length is 8 or 32, $"IP constraint contained value of length {content.Length}");
            byte[] mask = content[(content.Length / 2)..];
            int bits = mask.Sum(static one => byte.PopCount(one));
            Der.Require(Enumerable.Range(0, bits).All(bit => BitOf(mask, bit)), "IP constraint contained invalid mask");
            return new Network(content[..mask.Length], bits);
        }

        public bool Contains(IPAddress address)
        {
            byte[] other = address.GetAddressBytes();
            return other.Length == Address.Length && Enumerable.Range(0, Bits).All(bit => BitOf(other, bit) == BitOf(Address, bit));
        }

        public override string ToString() => $"{new IPAddress(Address)}/{Bits}";

        private static bool BitOf(byte[] bytes, int bit) => (bytes[bit / 8] & (0x80 >> (bit % 8))) != 0;
    }
}
