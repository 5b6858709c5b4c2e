using Tenet.Foundation;
using Tenet.Foundation.Hashes;

namespace Tenet.Archive;

/// <summary>Passes bytes on and computes their digest.</summary>
internal sealed class DigestingStream(Stream target) : SequentialStream
{
    private readonly FileDigest _hash = new();

    public override bool CanWrite => true;

    public byte[] Digest() => _hash.Finish();

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _hash.Append(buffer);
        target.Write(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _hash.Dispose();
        base.Dispose(disposing);
    }
}
