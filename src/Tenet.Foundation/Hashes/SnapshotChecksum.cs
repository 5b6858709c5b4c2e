namespace Tenet.Foundation.Hashes;

/// <summary>Checks the bytes of a snapshot file as they pass: a database, followed by its SHA-256 (docs/spec/storage.md, 7.1).</summary>
internal sealed class SnapshotChecksum : IDisposable
{
    private const int SectorBytes = 512;

    private readonly FileDigest _digest = new();

    // The last bytes so far. They are the checksum unless more follow.
    private byte[] _tail = [];

    /// <summary>The number of bytes so far.</summary>
    public long Length { get; private set; }

    /// <summary>True if a file of this length ends with a checksum. A database consists of whole sectors.</summary>
    public static bool IsIn(long length) => length % SectorBytes == Sha256.Bytes;

    public void Append(ReadOnlySpan<byte> piece)
    {
        int kept = Math.Min(piece.Length, Sha256.Bytes);
        int released = Math.Max(0, _tail.Length + kept - Sha256.Bytes);
        _digest.Append(_tail.AsSpan(0, released));
        _digest.Append(piece[..^kept]);
        _tail = [.. _tail.AsSpan(released), .. piece[^kept..]];
        Length += piece.Length;
    }

    /// <summary>Ends the check.</summary>
    /// <returns>What is wrong; null if the bytes end with their checksum.</returns>
    public string? Finish()
    {
        if (!IsIn(Length))
            return $"sha256 checksum not found [bytes: {Length}]";
        byte[] found = _digest.Finish();
        return found.AsSpan().SequenceEqual(_tail) ? null : $"expected sha256 {Convert.ToHexString(_tail)}, got {Convert.ToHexString(found)}";
    }

    public void Dispose() => _digest.Dispose();
}
