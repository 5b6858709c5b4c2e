using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>Uploads an object in parts, so that its size need not be known and it need not fit in memory. A small object is sent in one request.</summary>
internal abstract class PartedObject(int partBytes) : SequentialStream
{
    private byte[] _part = [];
    private int _length;
    private bool _hasParts;

    public override bool CanWrite => true;

    /// <summary>Uploads what the callback writes. The object becomes visible at the end, or not at all.</summary>
    public void Send(Action<Stream> content)
    {
        try
        {
            content(this);
            Complete();
        }
        catch
        {
            Abort();
            throw;
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            int count = Math.Min(buffer.Length, partBytes - _length);

            // Most objects are small. One that is not gets a whole part at once, which leaves little garbage.
            if (_length + count > _part.Length)
                Array.Resize(ref _part, _length + count > partBytes / 16 ? partBytes : Math.Max(_length + count, 2 * _part.Length));
            buffer[..count].CopyTo(_part.AsSpan(_length));
            _length += count;
            buffer = buffer[count..];
            if (_length == partBytes)
                SendBuffer();
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Sends an object that is smaller than a part.</summary>
    protected abstract void SendWhole(ArraySegment<byte> content);

    protected abstract void SendPart(ArraySegment<byte> part);

    /// <summary>Makes an object of the parts.</summary>
    protected abstract void Join();

    /// <summary>Frees the parts after a failure, if the store has a call for that. It does not throw.</summary>
    protected virtual void Abort()
    {
    }

    /// <summary>True if a stored object has exactly the content that was sent. It overwrites the buffer, so nothing can be sent afterwards.</summary>
    /// <param name="stored">The object.</param>
    /// <param name="digests">The digest of each part that was sent, or that of the whole.</param>
    /// <param name="digestOf">Makes such a digest.</param>
    protected bool HasParts(Stream stored, IEnumerable<byte[]> digests, Func<ArraySegment<byte>, byte[]> digestOf)
    {
        foreach (byte[] digest in digests)
        {
            int length = stored.ReadAtLeast(_part, _part.Length, throwOnEndOfStream: false);
            if (!digestOf(new ArraySegment<byte>(_part, 0, length)).AsSpan().SequenceEqual(digest))
                return false;
        }

        return stored.ReadByte() < 0;
    }

    private void Complete()
    {
        if (!_hasParts)
        {
            SendWhole(new ArraySegment<byte>(_part, 0, _length));
            return;
        }

        if (_length > 0)
            SendBuffer();
        Join();
    }

    private void SendBuffer()
    {
        _hasParts = true;
        SendPart(new ArraySegment<byte>(_part, 0, _length));
        _length = 0;
    }
}
