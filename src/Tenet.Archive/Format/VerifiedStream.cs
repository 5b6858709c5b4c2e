using Tenet.Foundation;
using Tenet.Foundation.Hashes;

namespace Tenet.Archive;

/// <summary>Reads a stream up to the digest at its end, and then compares that.</summary>
internal sealed class VerifiedStream(Stream source, int digestBytes, string path) : SequentialStream
{
    private readonly FileDigest _hash = new();

    // Read from the source and not yet returned. The last bytes of it may be the digest.
    private readonly byte[] _ahead = new byte[64 * 1024];
    private int _start;
    private int _end;
    private bool _sourceEnded;

    /// <summary>Bytes returned so far.</summary>
    public long Offset { get; private set; }

    public override bool CanRead => true;

    public override long Position { get => Offset; set => throw new NotSupportedException(); }

    /// <summary>Reads what is left and compares the digest.</summary>
    /// <returns>The digest in hexadecimal digits.</returns>
    /// <exception cref="CorruptionException">It is another one.</exception>
    public string Finish()
    {
        Span<byte> rest = new byte[8 * 1024];
        while (Read(rest) > 0)
        {
        }

        string expected = Convert.ToHexStringLower(_ahead.AsSpan(_start, _end - _start));
        string found = Convert.ToHexStringLower(_hash.Finish());
        return expected == found ? found : throw new CorruptionException(path, Offset, $"SHA-256 {found}", expected.Length == 0 ? "the end of the object" : expected);
    }

    public override int Read(Span<byte> buffer)
    {
        while (!_sourceEnded && _end - _start <= digestBytes)
            Fill();
        int count = Math.Min(buffer.Length, _end - _start - digestBytes);
        if (count <= 0)
            return 0;
        _ahead.AsSpan(_start, count).CopyTo(buffer);
        _hash.Append(buffer[..count]);
        _start += count;
        Offset += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _hash.Dispose();
            source.Dispose();
        }

        base.Dispose(disposing);
    }

    private void Fill()
    {
        _ahead.AsSpan(_start, _end - _start).CopyTo(_ahead);
        _end -= _start;
        _start = 0;
        try
        {
            int read = source.Read(_ahead, _end, _ahead.Length - _end);
            _end += read;
            _sourceEnded = read == 0;
        }
        catch (IOException failure)
        {
            throw UnreadableObjectException.Of(path, failure);
        }
    }
}
