using System.Buffers.Binary;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>Reads what <see cref="BlockEncoder"/> has written. Malformed entries give an <see cref="IOException"/>.</summary>
internal sealed class BlockDecoder
{
    private ReadOnlyMemory<byte> _bytes;
    private int _at;
    private long _main;
    private byte[] _key = [];

    public bool HasMore => _at < _bytes.Length;

    public void Begin(Block block) => (_bytes, _at, _main) = (block.Entries, 0, 0);

    public StoredRevision ReadRevision()
    {
        VarintReader entry = new(_bytes.Span, _at);
        _main += entry.Read();
        long sub = entry.Read();
        _at = entry.Position;
        return new StoredRevision(new Revision(_main, sub / 2), IsTombstone: sub % 2 == 1);
    }

    /// <summary>The summary is valid until the next call.</summary>
    public RecordSummary ReadSummary()
    {
        StoredRevision revision = ReadRevision();
        VarintReader entry = new(_bytes.Span, _at);
        long shared = entry.Read();
        RecordSummary summary = new()
        {
            Revision = revision,
            Key = KeyOf(shared, entry.Take(entry.Read())),
            CreateRevision = _main - entry.Read(),
            Version = entry.Read(),
            Lease = entry.Read(),
            Length = (int)entry.Read(),
            Checksum = BinaryPrimitives.ReadUInt32LittleEndian(entry.Take(sizeof(uint))),
        };
        _at = entry.Position;
        return summary;
    }

    private ReadOnlySpan<byte> KeyOf(long shared, ReadOnlySpan<byte> rest)
    {
        if ((ulong)shared > (ulong)_key.Length)
            throw VarintReader.Malformed();
        int length = (int)shared + rest.Length;
        if (length > _key.Length)
            Array.Resize(ref _key, 2 * length);
        rest.CopyTo(_key.AsSpan((int)shared));
        return _key.AsSpan(0, length);
    }
}
