using System.Buffers.Binary;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>What each commit of the database says about its checkpoint.</summary>
/// <param name="End">The end of the last block that belongs to this state.</param>
/// <param name="Starts">The starts since the database was last read completely, or closed in order.</param>
internal readonly record struct CheckpointNote(BlockPosition End, int Starts)
{
    private const int ChecksumAt = 8;
    private const int StartsAt = 12;
    private const int VersionAt = 15;
    private const byte Version = 1;

    /// <returns>Null for another version.</returns>
    public static CheckpointNote? Read(ReadOnlySpan<byte> note)
    {
        BlockPosition end = new(BinaryPrimitives.ReadInt64LittleEndian(note), BinaryPrimitives.ReadUInt32LittleEndian(note[ChecksumAt..]));
        return note[VersionAt] == Version ? new CheckpointNote(end, note[StartsAt]) : null;
    }

    public byte[] ToBytes()
    {
        byte[] note = new byte[VersionAt + 1];
        BinaryPrimitives.WriteInt64LittleEndian(note, End.Offset);
        BinaryPrimitives.WriteUInt32LittleEndian(note.AsSpan(ChecksumAt), End.Checksum);
        note[StartsAt] = (byte)Starts;
        note[VersionAt] = Version;
        return note;
    }
}
