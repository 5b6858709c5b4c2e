using System.Buffers.Binary;
using Tenet.Foundation.Checksums;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>A part of a checkpoint: summaries of new records, or revisions of removed ones. Both ascend.</summary>
internal readonly record struct Block(bool IsRemoval, int Count, ReadOnlyMemory<byte> Entries)
{
    /// <summary>Checksum, length, count, kind.</summary>
    public const int HeaderBytes = 13;

    private const int LengthAt = 4;
    private const int CountAt = 8;
    private const int KindAt = 12;

    /// <summary>The size of the stored block that begins with this header.</summary>
    public static long SizeOf(ReadOnlySpan<byte> header) => HeaderBytes + (long)BinaryPrimitives.ReadUInt32LittleEndian(header[LengthAt..]);

    /// <summary>Reads a stored block, and moves the position past it. Null if its checksum is wrong.</summary>
    public static Block? Read(ReadOnlyMemory<byte> stored, ref BlockPosition position)
    {
        ReadOnlySpan<byte> bytes = stored.Span;
        BlockPosition after = After(bytes, position);
        if (after.Checksum != BinaryPrimitives.ReadUInt32LittleEndian(bytes))
            return null;
        position = after;
        return new Block(bytes[KindAt] != 0, BinaryPrimitives.ReadInt32LittleEndian(bytes[CountAt..]), stored[HeaderBytes..]);
    }

    /// <summary>Writes header and entries, which fill the span, and returns the position after them.</summary>
    public BlockPosition Write(Span<byte> stored, BlockPosition position)
    {
        BinaryPrimitives.WriteInt32LittleEndian(stored[LengthAt..], Entries.Length);
        BinaryPrimitives.WriteInt32LittleEndian(stored[CountAt..], Count);
        stored[KindAt] = IsRemoval ? (byte)1 : (byte)0;
        Entries.Span.CopyTo(stored[HeaderBytes..]);
        BlockPosition after = After(stored, position);
        BinaryPrimitives.WriteUInt32LittleEndian(stored, after.Checksum);
        return after;
    }

    private static BlockPosition After(ReadOnlySpan<byte> stored, BlockPosition position) =>
        new(position.Offset + stored.Length, Crc32C.Update(position.Checksum, stored[LengthAt..]));
}

/// <summary>A place between two blocks. Its checksum covers all blocks before it, so it also identifies their content.</summary>
internal readonly record struct BlockPosition(long Offset, uint Checksum);
