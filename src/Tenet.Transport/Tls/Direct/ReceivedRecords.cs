using System.Buffers;
using System.Buffers.Binary;

namespace Tenet.Transport.Tls.Direct;

/// <summary>
/// The received bytes that OpenSSL has not taken yet. OpenSSL gets only whole records, so it never waits with a buffer of its own. This has none
/// while it is empty. Belongs to the connection's reader.
/// </summary>
internal sealed class ReceivedRecords
{
    private const int HeadBytes = 5;
    private const int LengthAt = 3;
    private const byte Alert = 21;
    private const byte Handshake = 22;
    private const byte MajorVersion = 3;

    /// <summary>RFC 5246, 6.2.3.</summary>
    private const int BodyBytesMax = 16 * 1024 + 2048;

    private byte[] _bytes = [];
    private int _start;
    private int _wholeEnd;
    private int _end;
    private bool _hasFirst;

    public bool IsEmpty => _start == _end;

    public bool HasWhole => _start < _wholeEnd;

    /// <summary>Gets the space for the next read. All whole records must have been taken.</summary>
    /// <param name="size">The size of the buffer, unless the current record is longer.</param>
    public Memory<byte> Reserve(int size)
    {
        int wanted = Math.Max(size, NextLength());
        byte[] target = wanted > _bytes.Length ? ArrayPool<byte>.Shared.Rent(wanted) : _bytes;
        int kept = _end - _start;
        _bytes.AsSpan(_start, kept).CopyTo(target);
        if (target != _bytes)
            Clear();
        (_bytes, _start, _wholeEnd, _end) = (target, 0, 0, kept);
        return target.AsMemory(kept);
    }

    /// <summary>Adds the bytes that were read into the reserved space.</summary>
    /// <exception cref="IOException">They are not TLS.</exception>
    public void Advance(int count)
    {
        _end += count;
        for (int length; (length = NextLength()) <= _end - _wholeEnd; _hasFirst = true)
            _wholeEnd += length;
        if (IsEmpty)
            Clear();
    }

    /// <summary>Moves bytes of whole records, and returns their number.</summary>
    public int Take(Span<byte> target)
    {
        int count = Math.Min(target.Length, _wholeEnd - _start);
        _bytes.AsSpan(_start, count).CopyTo(target);
        _start += count;
        if (IsEmpty)
            Clear();
        return count;
    }

    /// <summary>Gets the length of the record after the whole ones, or of its head if that is incomplete. The messages are Go's.</summary>
    private int NextLength()
    {
        ReadOnlySpan<byte> next = _bytes.AsSpan(_wholeEnd, _end - _wholeEnd);
        if (next.Length < HeadBytes)
            return HeadBytes;
        if (!_hasFirst && next is not [Handshake or Alert, MajorVersion, ..])
            throw new IOException(TlsFailures.NotTls);
        int body = BinaryPrimitives.ReadUInt16BigEndian(next[LengthAt..]);
        return body <= BodyBytesMax ? HeadBytes + body : throw new IOException($"tls: oversized record received with length {body}");
    }

    private void Clear()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _start, _wholeEnd, _end) = ([], 0, 0, 0);
    }
}
