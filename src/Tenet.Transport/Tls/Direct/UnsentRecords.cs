using System.Buffers;

namespace Tenet.Transport.Tls.Direct;

/// <summary>The records that OpenSSL has made for the next write. It has no buffer while it is empty. Belongs to the connection's writer.</summary>
internal sealed class UnsentRecords
{
    private byte[] _bytes = [];
    private int _length;

    public ReadOnlyMemory<byte> Bytes => _bytes.AsMemory(0, _length);

    public void Reserve(int count)
    {
        if (_bytes.Length - _length >= count)
            return;
        byte[] smaller = _bytes;
        _bytes = ArrayPool<byte>.Shared.Rent(_length + count);
        smaller.AsSpan(0, _length).CopyTo(_bytes);
        ArrayPool<byte>.Shared.Return(smaller);
    }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        Reserve(bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }

    public void Clear()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _length) = ([], 0);
    }
}
