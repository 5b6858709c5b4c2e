using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Foundation.Certificates;

/// <summary>
/// The certificates that the revocation lists of one file name (RFC 5280, 5.1), by issuer and serial number. Signatures and dates of the lists are
/// not checked, as in etcd: the file is trusted like the CA file. Immutable.
/// </summary>
internal sealed class RevocationList
{
    private const string Malformed = "x509: malformed crl";
    private const string CertificateIssuerOid = "2.5.29.29";
    private const byte SequenceTag = 0x30;
    private const int DirectoryName = 4;

    private readonly HashSet<(string Issuer, string Serial)> _revoked = [];

    private RevocationList()
    {
    }

    public static RevocationList None { get; } = new();

    /// <summary>Reads one or more lists in PEM or DER format.</summary>
    /// <exception cref="FormatException">There is no list, or one is malformed or incomplete.</exception>
    public static RevocationList Parse(byte[] file)
    {
        RevocationList all = new();
        try
        {
            foreach (byte[] encoded in Decode(file))
            {
                for (AsnReader lists = Der.Reader(encoded); lists.HasData;)
                    all.Add(lists.ReadSequence().ReadSequence());
            }
        }
        catch (Exception failure) when (failure is AsnContentException or CryptographicException)
        {
            throw new FormatException(Malformed, failure);
        }

        return all;
    }

    public bool Names(Certificate certificate) => _revoked.Count > 0 && _revoked.Contains((TextOf(certificate.Issuer), certificate.Serial));

    private static List<byte[]> Decode(byte[] file)
    {
        string text = Encoding.Latin1.GetString(file);
        if (file is [SequenceTag, ..] && !PemEncoding.TryFind(text, out _))
            return [file];
        List<byte[]> lists = PemBlocks.Decode(text, "X509 CRL");
        return lists.Count > 0 && PemBlocks.AreWhole(text) ? lists : throw new FormatException(Malformed);
    }

    /// <summary>Names are compared as text, because a CA may encode its name differently in a list and in a certificate.</summary>
    private static string TextOf(ReadOnlyMemory<byte> name) => new X500DistinguishedName(name.Span).Name.ToUpperInvariant();

    /// <summary>Gets the issuer that an entry of an indirect list names for itself and for the entries after it; null if it names none.</summary>
    private static string? IssuerOf(AsnReader entry)
    {
        if (!entry.HasData)
            return null;
        for (AsnReader extensions = entry.ReadSequence(); extensions.HasData;)
        {
            AsnReader extension = extensions.ReadSequence();
            if (extension.ReadObjectIdentifier() != CertificateIssuerOid)
                continue;
            if (extension.HasNext(Asn1Tag.Boolean))
                extension.ReadBoolean();
            for (AsnReader names = Der.Reader(extension.ReadOctetString()).ReadSequence(); names.HasData; names.ReadEncodedValue())
            {
                if (names.OptionalSequence(DirectoryName) is { } name)
                    return TextOf(name.ReadEncodedValue());
            }
        }

        return null;
    }

    private void Add(AsnReader list)
    {
        if (list.HasNext(Asn1Tag.Integer))
            list.ReadInteger();
        list.ReadSequence(); // the algorithm
        string issuer = TextOf(list.ReadEncodedValue());
        list.ReadEncodedValue(); // the time of this list
        if (list.HasNext(Asn1Tag.UtcTime) || list.HasNext(Asn1Tag.GeneralizedTime))
            list.ReadEncodedValue();
        if (!list.HasNext(Asn1Tag.Sequence))
            return;
        for (AsnReader entries = list.ReadSequence(); entries.HasData;)
        {
            AsnReader entry = entries.ReadSequence();
            string serial = Convert.ToHexString(entry.ReadIntegerBytes().Span);
            entry.ReadEncodedValue(); // the time of the revocation
            issuer = IssuerOf(entry) ?? issuer;
            _revoked.Add((issuer, serial));
        }
    }
}
