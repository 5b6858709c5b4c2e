using System.Formats.Asn1;
using Tenet.Foundation.Randomness;
using Tenet.TestSupport.Mutation;

namespace Tenet.Fuzz.Parsers;

/// <summary>Damages one value deep in a DER structure, and keeps the lengths around it right.</summary>
internal static class DerMutator
{
    private static readonly byte[] Tags = [0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x0c, 0x13, 0x14, 0x16, 0x17, 0x18, 0x1e, 0x30, 0x31, 0x80, 0x81, 0x82, 0x86, 0x87, 0xa0, 0xa4];

    public static byte[] Value(byte tag, params IEnumerable<byte[]> parts)
    {
        AsnWriter writer = new(AsnEncodingRules.DER);
        writer.WriteOctetString([.. parts.SelectMany(static part => part)]);
        return [tag, .. writer.Encode().AsSpan(1)];
    }

    public static byte[] Damage(SeededRandom random, byte[] encoded)
    {
        if (random.Chance(0.02) || Split(encoded) is not { Count: > 0 } values)
            return random.Chance(0.5) ? ByteMutator.Damage(random, encoded) : TextMutator.Damage(random, encoded);

        // A value is chosen by its size, or the many extensions would get as much as the version.
        int at = 0;
        for (int place = random.Next(encoded.Length); place >= values[at].Whole.Length; at++)
            place -= values[at].Whole.Length;
        (byte[] whole, byte[] content) = values[at];
        byte[] damaged = random.Next(content.Length < 32 ? 10 : 60) switch
        {
            0 => [],
            1 => [.. whole, .. whole],
            2 => Value(whole[0]),
            3 => Value(Tags[random.Next(Tags.Length)], content),
            _ => Value(whole[0], Damage(random, content)),
        };
        return [.. values.SelectMany((value, index) => index == at ? damaged : value.Whole)];
    }

    /// <summary>Empty if the bytes are no row of values.</summary>
    private static List<(byte[] Whole, byte[] Content)> Split(ReadOnlySpan<byte> rest)
    {
        List<(byte[], byte[])> values = [];
        while (AsnDecoder.TryReadEncodedValue(rest, AsnEncodingRules.DER, out _, out int start, out int length, out int end))
        {
            values.Add((rest[..end].ToArray(), rest.Slice(start, length).ToArray()));
            rest = rest[end..];
        }

        return rest.IsEmpty ? values : [];
    }
}
