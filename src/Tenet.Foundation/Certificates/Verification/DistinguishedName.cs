using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Text;
using System.Text.Unicode;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>Reads the name of a subject or an issuer. Its common name may name a user, so it must be the one that etcd reads.</summary>
internal static class DistinguishedName
{
    private const string CommonNameOid = "2.5.4.3";

    /// <summary>Checks all attributes and gets the last common name; empty if there is none.</summary>
    public static string CommonNameOf(ReadOnlyMemory<byte> name)
    {
        string commonName = "";
        for (AsnReader parts = Der.Reader(name).ReadSequence(); parts.HasData;)
        {
            for (AsnReader attributes = parts.ReadSetOf(skipSortOrderValidation: true); attributes.HasData;)
            {
                AsnReader attribute = attributes.ReadSequence();
                string type = attribute.ReadObjectIdentifier();
                (Asn1Tag tag, byte[] content) = attribute.ReadAny();
                string? text = tag is { TagClass: TagClass.Universal, IsConstructed: false } ? TextOf((UniversalTagNumber)tag.TagValue, content) : null;
                Der.Require(text is not null, "invalid RDNSequence: invalid attribute value");
                if (type == CommonNameOid)
                    commonName = text;
            }
        }

        return commonName;
    }

    private static string? TextOf(UniversalTagNumber type, byte[] content) => type switch
    {
        UniversalTagNumber.UTF8String when Utf8.IsValid(content) => Encoding.UTF8.GetString(content),
        UniversalTagNumber.PrintableString when Array.TrueForAll(content, IsPrintable) => Encoding.ASCII.GetString(content),
        UniversalTagNumber.IA5String when Ascii.IsValid(content) => Encoding.ASCII.GetString(content),
        UniversalTagNumber.NumericString when Array.TrueForAll(content, static one => one == ' ' || char.IsAsciiDigit((char)one)) => Encoding.ASCII.GetString(content),
        UniversalTagNumber.T61String => Encoding.Latin1.GetString(content),
        UniversalTagNumber.BMPString when content.Length % 2 == 0 => WideText(content),
        _ => null,
    };

    /// <summary>The standard lacks '*' and '&amp;', but CAs use them.</summary>
    private static bool IsPrintable(byte one) => char.IsAsciiLetterOrDigit((char)one) || " '()+,-./:=?*&"u8.Contains(one);

    private static string? WideText(byte[] content)
    {
        char[] text = [.. content.Chunk(2).Select(static pair => (char)BinaryPrimitives.ReadUInt16BigEndian(pair))];
        if (Array.Exists(text, static one => char.IsSurrogate(one) || one is >= '\uFFFE' or (>= '\uFDD0' and <= '\uFDEF')))
            return null;
        return text is [.. var closed, '\0'] ? new string(closed) : new string(text);
    }
}
