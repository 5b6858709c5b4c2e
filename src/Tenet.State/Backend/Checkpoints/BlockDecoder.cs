using System.Buffers.Binary;
using Tenet.Foundation.Binary;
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
        ReadOnlySpan<byte> bytes = _bytes.Span;
        _main += ReadNumber(bytes);
        long sub = ReadNumber(bytes);
        return new StoredRevision(new Revision(_main, sub / 2), IsTombstone: sub % 2 == 1);
    }

    /// <summary>The summary is valid until the next call.</summary>
    public RecordSummary ReadSummary()
    {
        ReadOnlySpan<byte> bytes = _bytes.Span;
        return new RecordSummary
        {
            Revision = ReadRevision(),
            Key = ReadKey(bytes),
            CreateRevision = _main - ReadNumber(bytes),
            Version = ReadNumber(bytes),
            Lease = ReadNumber(bytes),
            Length = (int)ReadNumber(bytes),
            Checksum = BinaryPrimitives.ReadUInt32LittleEndian(Take(bytes, sizeof(uint))),
        };
    }

    private static IOException Malformed() => new("the checkpoint has a malformed entry");

    private ReadOnlySpan<byte> ReadKey(ReadOnlySpan<byte> bytes)
    {
        long shared = ReadNumber(bytes);
        if ((ulong)shared > (ulong)_key.Length)
            throw Malformed();
        ReadOnlySpan<byte> rest = Take(bytes, ReadNumber(bytes));
        int length = (int)shared + rest.Length;
        if (length > _key.Length)
            Array.Resize(ref _key, 2 * length);
        rest.CopyTo(_key.AsSpan((int)shared));
        return _key.AsSpan(0, length);
    }

    private ReadOnlySpan<byte> Take(ReadOnlySpan<byte> bytes, long length)
    {
        if ((ulong)length > (ulong)(bytes.Length - _at))
            throw Malformed();
        _at += (int)length;
        return bytes[(_at - (int)length).._at];
    }

    private long ReadNumber(ReadOnlySpan<byte> bytes) => Varint.TryRead(bytes, ref _at, out ulong number) ? (long)number : throw Malformed();
}
