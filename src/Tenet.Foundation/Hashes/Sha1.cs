using System.Buffers.Binary;
using static System.Numerics.BitOperations;

namespace Tenet.Foundation.Hashes;

/// <summary>SHA-1 (FIPS 180-4, 6.1) without OpenSSL. It secures nothing: etcd's IDs and the WebSocket handshake are defined with it.</summary>
internal sealed class Sha1() : BlockHash([0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0])
{
    public static byte[] Of(ReadOnlySpan<byte> data)
    {
        Sha1 hash = new();
        hash.Append(data);
        return hash.Finish();
    }

    protected override void Compress(Span<uint> state, ReadOnlySpan<byte> block)
    {
        Span<uint> w = stackalloc uint[80];
        for (int t = 0; t < 16; t++)
            w[t] = BinaryPrimitives.ReadUInt32BigEndian(block[(t * sizeof(uint))..]);
        for (int t = 16; t < w.Length; t++)
            w[t] = RotateLeft(w[t - 3] ^ w[t - 8] ^ w[t - 14] ^ w[t - 16], 1);

        (uint a, uint b, uint c, uint d, uint e) = (state[0], state[1], state[2], state[3], state[4]);
        for (int t = 0; t < w.Length; t++)
        {
            uint mixed = t switch
            {
                < 20 => ((b & c) ^ (~b & d)) + 0x5a827999,
                < 40 => (b ^ c ^ d) + 0x6ed9eba1,
                < 60 => ((b & c) ^ (b & d) ^ (c & d)) + 0x8f1bbcdc,
                _ => (b ^ c ^ d) + 0xca62c1d6,
            };
            (a, b, c, d, e) = (RotateLeft(a, 5) + mixed + e + w[t], a, RotateLeft(b, 30), c, d);
        }

        ReadOnlySpan<uint> sums = [a, b, c, d, e];
        for (int i = 0; i < sums.Length; i++)
            state[i] += sums[i];
    }
}
