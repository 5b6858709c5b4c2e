using System.Formats.Asn1;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>The extensions of a certificate (RFC 5280, 4.2). Exactly those that Go knows count as known.</summary>
internal sealed class CertificateExtensions
{
    private const int KeyCertSignBit = 0x04;
    private const int UriTag = 6;

    private readonly List<string> _usages = [];
    private readonly HashSet<string> _policies = [];
    private readonly List<(string From, string To)> _policyMappings = [];

    /// <param name="list">The list of extensions; null if there is none.</param>
    public CertificateExtensions(AsnReader? list)
    {
        HashSet<string> seen = [];
        while (list is { HasData: true })
        {
            AsnReader extension = list.ReadSequence();
            string id = extension.ReadObjectIdentifier();
            Der.Require(seen.Add(id), $"certificate contains duplicate extension with OID \"{id}\"");
            bool isCritical = extension.HasNext(Asn1Tag.Boolean) && extension.ReadBoolean();
            bool isKnown = Read(id, isCritical, Der.Reader(extension.ReadOctetString()));
            HasUnknownCritical |= isCritical && !isKnown;
        }
    }

    public bool HasUnknownCritical { get; }

    /// <summary>What the basic constraints say; null without them.</summary>
    public bool? IsCa { get; private set; }

    /// <summary>The number of CAs that may stand between this one and a leaf.</summary>
    public int PathLengthMax { get; private set; } = int.MaxValue;

    /// <summary>False if the key usage names purposes, and signing certificates is not one of them.</summary>
    public bool MaySignCertificates { get; private set; } = true;

    /// <summary>The extended key usages. None means all.</summary>
    public IReadOnlyList<string> Usages => _usages;

    public AlternativeNames Names { get; private set; } = AlternativeNames.None;

    public NameConstraints? Constraints { get; private set; }

    public IReadOnlySet<string> Policies => _policies;

    public IReadOnlyList<(string From, string To)> PolicyMappings => _policyMappings;

    /// <summary>After this many further certificates, a path needs a valid policy.</summary>
    public int RequirePolicyAfter { get; private set; } = int.MaxValue;

    public int InhibitMappingAfter { get; private set; } = int.MaxValue;

    public int InhibitAnyPolicyAfter { get; private set; } = int.MaxValue;

    /// <returns>True if the extension is understood.</returns>
    private bool Read(string id, bool isCritical, AsnReader value)
    {
        switch (id)
        {
            case "2.5.29.14":
                Der.Require(!isCritical, "subject key identifier incorrectly marked critical");
                value.ReadOctetString();
                return true;
            case "2.5.29.15":
                ReadKeyUsage(value.ReadBitString(out _));
                return true;
            case "2.5.29.17":
                Names = new AlternativeNames(value.ReadEncodedValue());
                return Names.Count > 0;
            case "2.5.29.19":
                ReadBasicConstraints(value.ReadSequence());
                return true;
            case "2.5.29.30":
                Constraints = new NameConstraints(value);
                return !Constraints.HasUnknownKinds;
            case "2.5.29.31":
                CheckDistributionPoints(value.ReadSequence());
                return true;
            case "2.5.29.32":
                for (AsnReader policies = value.ReadSequence(); policies.HasData;)
                    Der.Require(_policies.Add(policies.ReadSequence().ReadObjectIdentifier()), "invalid certificate policies");
                return true;
            case "2.5.29.33":
                ReadPolicyMappings(value.ReadSequence());
                return true;
            case "2.5.29.35":
                // Key identifiers are only hints. The signature decides who the issuer is.
                Der.Require(!isCritical, "authority key identifier incorrectly marked critical");
                SkipIfNext(value.ReadSequence(), Der.Context(0));
                return true;
            case "2.5.29.36":
                ReadPolicyConstraints(value.ReadSequence());
                return true;
            case "2.5.29.37":
                for (AsnReader usages = value.ReadSequence(); usages.HasData;)
                    _usages.Add(usages.ReadObjectIdentifier());
                return true;
            case "2.5.29.54":
                InhibitAnyPolicyAfter = value.ReadCount();
                return true;
            case "1.3.6.1.5.5.7.1.1":
                Der.Require(!isCritical, "authority info access incorrectly marked critical");
                CheckAuthorityAccess(value.ReadSequence());
                return true;
            default:
                return false;
        }
    }

    private void ReadKeyUsage(byte[] bits)
    {
        // Nine bits are defined.
        bool namesPurposes = bits is [not 0, ..] or [_, >= 0x80, ..];
        MaySignCertificates = !namesPurposes || (bits[0] & KeyCertSignBit) != 0;
    }

    private void ReadBasicConstraints(AsnReader fields)
    {
        IsCa = fields.HasNext(Asn1Tag.Boolean) && fields.ReadBoolean();
        if (fields.HasNext(Asn1Tag.Integer))
            PathLengthMax = fields.ReadCount();
    }

    private void ReadPolicyMappings(AsnReader mappings)
    {
        while (mappings.HasData)
        {
            AsnReader mapping = mappings.ReadSequence();
            _policyMappings.Add((mapping.ReadObjectIdentifier(), mapping.ReadObjectIdentifier()));
        }
    }

    private void ReadPolicyConstraints(AsnReader fields)
    {
        if (fields.HasNext(Der.Context(0)))
            RequirePolicyAfter = fields.ReadCount(Der.Context(0));
        if (fields.HasNext(Der.Context(1)))
            InhibitMappingAfter = fields.ReadCount(Der.Context(1));
    }

    /// <summary>Checks the form only. Nothing is fetched from these addresses.</summary>
    private static void CheckDistributionPoints(AsnReader points)
    {
        while (points.HasData)
        {
            AsnReader? names = points.ReadSequence().OptionalSequence(0)?.ReadSequence(Der.Context(0, constructed: true));
            while (names is not null && names.HasNext(Der.Context(UriTag)))
                names.ReadEncodedValue();
        }
    }

    /// <inheritdoc cref="CheckDistributionPoints"/>
    private static void CheckAuthorityAccess(AsnReader descriptions)
    {
        while (descriptions.HasData)
        {
            AsnReader description = descriptions.ReadSequence();
            description.ReadObjectIdentifier();
            SkipIfNext(description, Der.Context(UriTag));
        }
    }

    private static void SkipIfNext(AsnReader reader, Asn1Tag tag)
    {
        if (reader.HasNext(tag))
            reader.ReadEncodedValue();
    }
}
