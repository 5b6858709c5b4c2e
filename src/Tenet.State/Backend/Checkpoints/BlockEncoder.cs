using System.Buffers;
using System.Buffers.Binary;
using Tenet.Foundation.Binary;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>Encodes the entries of one block. Revision and key are stored as differences from the entry before.</summary>
internal sealed class BlockEncoder
{
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly ArrayBufferWriter<byte> _key = new();
    private long _main;

    public int Count { get; private set; }

    public int Bytes => _bytes.WrittenCount;

    public void Add(StoredRevision stored)
    {
        AddNumber(stored.Revision.Main - _main);
        AddNumber(stored.Revision.Sub * 2 + (stored.IsTombstone ? 1 : 0));
        _main = stored.Revision.Main;
        Count++;
    }

    public void Add(in RecordSummary summary)
    {
        Add(summary.Revision);
        int shared = summary.Key.CommonPrefixLength(_key.WrittenSpan);
        AddNumber(shared);
        AddNumber(summary.Key.Length - shared);
        _bytes.Write(summary.Key[shared..]);
        _key.ResetWrittenCount();
        _key.Write(summary.Key);

        AddNumber(_main - summary.CreateRevision);
        AddNumber(summary.Version);
        AddNumber(summary.Lease);
        AddNumber(summary.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(_bytes.GetSpan(sizeof(uint)), summary.Checksum);
        _bytes.Advance(sizeof(uint));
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

    private void AddNumber(long number) => _bytes.Advance(Varint.Write(_bytes.GetSpan(Varint.BytesMax), (ulong)number));
}
