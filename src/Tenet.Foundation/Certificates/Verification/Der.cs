using System.Diagnostics.CodeAnalysis;
using System.Formats.Asn1;
using System.Numerics;
using System.Text;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>Short forms for reading the DER encoding of certificates.</summary>
internal static class Der
{
    public static AsnReader Reader(ReadOnlyMemory<byte> encoded) => new(encoded, AsnEncodingRules.DER);

    public static Asn1Tag Context(int number, bool constructed = false) => new(TagClass.ContextSpecific, number, constructed);

    /// <exception cref="FormatException">The condition is false.</exception>
    public static void Require([DoesNotReturnIf(false)] bool condition, string problem)
    {
        if (!condition)
            throw new FormatException("x509: " + problem);
    }

    public static bool HasNext(this AsnReader reader, Asn1Tag tag) => reader.HasData && reader.PeekTag() == tag;

    /// <summary>Opens the constructed field with this number, if it comes next.</summary>
    public static AsnReader? OptionalSequence(this AsnReader reader, int number) =>
        reader.HasNext(Context(number, constructed: true)) ? reader.ReadSequence(Context(number, constructed: true)) : null;

    /// <summary>Reads a field of any type.</summary>
    public static (Asn1Tag Tag, byte[] Content) ReadAny(this AsnReader reader)
    {
        (Asn1Tag, byte[]) field = (reader.PeekTag(), reader.PeekContentBytes().ToArray());
        reader.ReadEncodedValue();
        return field;
    }

    /// <summary>Reads an integer that must not be negative.</summary>
    public static int ReadCount(this AsnReader reader, Asn1Tag? tag = null)
    {
        BigInteger count = reader.ReadInteger(tag);
        Require(count >= 0 && count <= long.MaxValue, "a number is out of range");
        return (int)BigInteger.Min(count, int.MaxValue);
    }

    public static string AsciiText(byte[] content)
    {
        Require(Ascii.IsValid(content), "a name is not ASCII");
        return Encoding.ASCII.GetString(content);
    }
}
