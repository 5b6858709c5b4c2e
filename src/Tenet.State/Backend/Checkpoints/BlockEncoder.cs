using System.Buffers;
using System.Buffers.Binary;
using Tenet.Foundation.Binary;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>Encodes the entries of one block. Revision and key are stored as differences from the entry before.</summary>
internal sealed class BlockEncoder
{
    /// <summary>The most that a summary takes beside its revision and key.</summary>
    private const int NumbersBytesMax = 6 * Varint.BytesMax + sizeof(uint);

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly ArrayBufferWriter<byte> _key = new();
    private long _main;

    public int Count { get; private set; }

    public int Bytes => _bytes.WrittenCount;

    public void Add(StoredRevision stored)
    {
        VarintWriter entry = new(_bytes.GetSpan(2 * Varint.BytesMax));
        entry.Write(stored.Revision.Main - _main);
        entry.Write(stored.Revision.Sub * 2 + (stored.IsTombstone ? 1 : 0));
        _bytes.Advance(entry.Length);
        _main = stored.Revision.Main;
        Count++;
    }

    public void Add(in RecordSummary summary)
    {
        Add(summary.Revision);
        int shared = summary.Key.CommonPrefixLength(_key.WrittenSpan);
        _key.ResetWrittenCount();
        summary.Key.CopyTo(_key.GetSpan(summary.Key.Length));
        _key.Advance(summary.Key.Length);

        VarintWriter entry = new(_bytes.GetSpan(summary.Key.Length - shared + NumbersBytesMax));
        entry.Write(shared);
        entry.Write(summary.Key.Length - shared);
        entry.Write(summary.Key[shared..]);
        entry.Write(_main - summary.CreateRevision);
        entry.Write(summary.Version);
        entry.Write(summary.Lease);
        entry.Write(summary.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(entry.Take(sizeof(uint)), summary.Checksum);
        _bytes.Advance(entry.Length);
    }

    /// <summary>Ends the block, which is valid until the next entry is added.</summary>
    public Block Finish(bool isRemoval)
    {
        Block block = new(isRemoval, Count, _bytes.WrittenMemory);
        _bytes.ResetWrittenCount();
        _key.ResetWrittenCount();
        (_main, Count) = (0, 0);
        return block;
    }
}
