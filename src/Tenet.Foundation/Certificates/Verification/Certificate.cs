using System.Formats.Asn1;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>The parts of an X.509 certificate (RFC 5280, 4.1) that verification needs. Immutable.</summary>
internal sealed class Certificate
{
    private const int GeneralizedTimeLength = 15;

    private Certificate(byte[] raw)
    {
        Raw = raw;
        AsnReader whole = Der.Reader(raw);
        AsnReader outer = whole.ReadSequence();
        whole.ThrowIfNotEmpty();
        Signed = outer.ReadEncodedValue();
        SignatureAlgorithm = outer.ReadEncodedValue();
        Signature = outer.ReadBitString(out int unusedBits);
        Der.Require(unusedBits == 0, "malformed signature");

        AsnReader fields = Der.Reader(Signed).ReadSequence();
        Version = fields.OptionalSequence(0) is { } version ? Math.Min(version.ReadCount(), 3) + 1 : 1;
        Der.Require(Version <= 3, "invalid version");
        ReadOnlySpan<byte> serial = fields.ReadIntegerBytes().Span;
        Der.Require(serial[0] < 0x80, "negative serial number");
        Serial = Convert.ToHexString(serial);
        Der.Require(fields.ReadEncodedValue().Span.SequenceEqual(SignatureAlgorithm.Span), "inner and outer signature algorithm identifiers don't match");
        Issuer = fields.ReadEncodedValue();
        _ = DistinguishedName.CommonNameOf(Issuer);
        AsnReader validity = fields.ReadSequence();
        NotBefore = ReadTime(validity);
        NotAfter = ReadTime(validity);
        Subject = fields.ReadEncodedValue();
        CommonName = DistinguishedName.CommonNameOf(Subject);
        Key = new CertificateKey(fields.ReadEncodedValue());

        // The unique identifiers of issuer and subject mean nothing here.
        while (fields.HasNext(Der.Context(1)) || fields.HasNext(Der.Context(2)))
            fields.ReadEncodedValue();
        Extensions = new CertificateExtensions(Version == 3 ? fields.OptionalSequence(3)?.ReadSequence() : null);
    }

    public ReadOnlyMemory<byte> Raw { get; }

    /// <summary>The bytes that the issuer signed.</summary>
    public ReadOnlyMemory<byte> Signed { get; }

    public ReadOnlyMemory<byte> SignatureAlgorithm { get; }

    public byte[] Signature { get; }

    public int Version { get; }

    /// <summary>The serial number, in hexadecimal.</summary>
    public string Serial { get; }

    /// <summary>The issuer's name as it is encoded. Names are compared byte by byte.</summary>
    public ReadOnlyMemory<byte> Issuer { get; }

    public ReadOnlyMemory<byte> Subject { get; }

    /// <summary>The subject's last common name; empty if it has none.</summary>
    public string CommonName { get; }

    public DateTimeOffset NotBefore { get; }

    public DateTimeOffset NotAfter { get; }

    public CertificateKey Key { get; }

    public CertificateExtensions Extensions { get; }

    public AlternativeNames Names => Extensions.Names;

    /// <exception cref="FormatException">Go would not read this certificate.</exception>
    public static Certificate Parse(byte[] raw)
    {
        try
        {
            return new Certificate(raw);
        }
        catch (AsnContentException failure)
        {
            throw new FormatException("x509: malformed certificate", failure);
        }
    }

    public bool NamesAsIssuer(Certificate other) => Issuer.Span.SequenceEqual(other.Subject.Span);

    /// <summary>True if both stand for the same party, whoever signed them. CAs that sign each other would otherwise form a loop.</summary>
    public bool IsSamePartyAs(Certificate other) =>
        Subject.Span.SequenceEqual(other.Subject.Span) && Key.Raw.Span.SequenceEqual(other.Key.Raw.Span) && Names.Raw.Span.SequenceEqual(other.Names.Raw.Span);

    private static DateTimeOffset ReadTime(AsnReader validity)
    {
        if (validity.HasNext(Asn1Tag.UtcTime))
            return validity.ReadUtcTime();
        Der.Require(validity.PeekContentBytes().Length == GeneralizedTimeLength, "malformed GeneralizedTime");
        return validity.ReadGeneralizedTime();
    }
}
