using System.Buffers.Binary;
using System.Security.Cryptography;
using Tenet.Foundation;

namespace Tenet.Archive;

#pragma warning disable RS0030 // The cipher comes from ArchiveKeys, which checks for OpenSSL.

/// <summary>
/// Encrypts or decrypts a body in chunks with AES-GCM (docs/spec/archive.md, 3). The nonce has the chunk's number and says whether it is the last, so chunks
/// cannot be moved or cut off. Only the last chunk is not full. Disposes the cipher, but not the inner stream.
/// </summary>
internal sealed class SealedChunks(AesGcm cipher, Stream inner, string path) : SequentialStream
{
    public const int TagBytes = 16;

    private const int ChunkBytes = 64 * 1024;
    private const int NonceBytes = 12;

    private readonly byte[] _chunk = new byte[ChunkBytes + TagBytes];
    private readonly byte[] _nonce = new byte[NonceBytes];
    private long _number;
    private int _start;
    private int _end;
    private bool _hasEnded;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            int count = Math.Min(buffer.Length, ChunkBytes - _end);
            buffer[..count].CopyTo(_chunk.AsSpan(_end));
            buffer = buffer[count..];
            _end += count;
            if (_end == ChunkBytes)
                WriteChunk();
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Writes the last chunk, which may be empty.</summary>
    public void Complete() => WriteChunk();

    /// <exception cref="CorruptionException">A chunk has changed since it was written.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (_start == _end && !_hasEnded)
            ReadChunk();
        int count = Math.Min(buffer.Length, _end - _start);
        _chunk.AsSpan(_start, count).CopyTo(buffer);
        _start += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            cipher.Dispose();
        base.Dispose(disposing);
    }

    private void WriteChunk()
    {
        Span<byte> text = _chunk.AsSpan(0, _end);
        cipher.Encrypt(NextNonce(text.Length), text, text, _chunk.AsSpan(_end, TagBytes));
        _end = 0;
        inner.Write(_chunk.AsSpan(0, text.Length + TagBytes));
    }

    private void ReadChunk()
    {
        long offset = _number * _chunk.Length;
        int length = inner.ReadAtLeast(_chunk, _chunk.Length, throwOnEndOfStream: false) - TagBytes;
        if (length < 0)
            throw new CorruptionException(path, offset, "encrypted data", "the end of the object");
        try
        {
            Span<byte> text = _chunk.AsSpan(0, length);
            cipher.Decrypt(NextNonce(length), text, _chunk.AsSpan(length, TagBytes), text);
        }
        catch (AuthenticationTagMismatchException)
        {
            throw new CorruptionException(path, offset, "the data that was encrypted under this name", "other data");
        }

        (_start, _end) = (0, length);
        _hasEnded = length < ChunkBytes;
    }

    private byte[] NextNonce(int length)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_nonce, _number++);
        _nonce[^1] = length < ChunkBytes ? (byte)1 : (byte)0;
        return _nonce;
    }
}
