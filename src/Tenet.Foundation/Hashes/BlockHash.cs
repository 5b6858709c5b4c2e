using System.Buffers.Binary;

namespace Tenet.Foundation.Hashes;

/// <summary>What SHA-1 and SHA-256 share (FIPS 180-4): blocks of 64 bytes, the padding, and a state of big-endian words.</summary>
internal abstract class BlockHash(uint[] state)
{
    protected const int BlockBytes = 64;

    private readonly byte[] _block = new byte[BlockBytes];
    private long _length;

    public void Append(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            int filled = (int)(_length % BlockBytes);
            int count = Math.Min(BlockBytes - filled, data.Length);
            data[..count].CopyTo(_block.AsSpan(filled));
            data = data[count..];
            _length += count;
            if (filled + count == BlockBytes)
                Compress(state, _block);
        }
    }

    /// <summary>Gets the digest. Nothing may be appended afterwards.</summary>
    public byte[] Finish()
    {
        // One bit, zeros up to the last eight bytes of a block, and the length in bits.
        int zeros = (int)((2 * BlockBytes - 1 - sizeof(long) - _length % BlockBytes) % BlockBytes);
        byte[] padding = new byte[1 + zeros + sizeof(long)];
        padding[0] = 0x80;
        BinaryPrimitives.WriteInt64BigEndian(padding.AsSpan(1 + zeros), _length * 8);
        Append(padding);

        byte[] digest = new byte[state.Length * sizeof(uint)];
        for (int i = 0; i < state.Length; i++)
            BinaryPrimitives.WriteUInt32BigEndian(digest.AsSpan(i * sizeof(uint)), state[i]);
        return digest;
    }

    protected abstract void Compress(Span<uint> state, ReadOnlySpan<byte> block);
}
