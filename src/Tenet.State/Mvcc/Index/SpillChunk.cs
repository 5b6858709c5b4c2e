using Tenet.Foundation.Binary;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;

namespace Tenet.State.Mvcc.Index;

/// <summary>Spilled leaves that are written to a file together. The lock of the index protects it.</summary>
internal sealed class SpillChunk(IFile file, long offset)
{
    private readonly List<IndexLeaf> _leaves = [];

    // The bytes until the file has them, so a write that fails loses nothing.
    private ReadOnlyMemory<byte> _held;

    public int Length { get; private set; }

    /// <summary>Adds a leaf whose content is the end of the chunk's bytes, from <paramref name="start"/> on.</summary>
    public SpilledLeaf Add(IndexLeaf leaf, ReadOnlyMemory<byte> bytes, int start)
    {
        _leaves.Add(leaf);
        (_held, Length) = (bytes, bytes.Length);
        return new SpilledLeaf(this, start, Length - start, Crc32C.Compute(bytes.Span[start..]));
    }

    /// <summary>Needs no lock.</summary>
    public void WriteToFile() => file.Write(_held.Span, offset);

    /// <summary>Lets go of the bytes after they are written.</summary>
    public void Release() => _held = default;

    /// <summary>Takes the leaves back into memory from all bytes of the chunk.</summary>
    public void LoadLeaves(ReadOnlyMemory<byte> bytes)
    {
        _held = bytes;
        foreach (IndexLeaf leaf in _leaves.Where(leaf => leaf.IsSpilledTo(this)))
            leaf.ForWriting();
        Release();
    }

    /// <summary>Gets bytes without checking them. The one who spills needs no lock for it.</summary>
    public ReadOnlyMemory<byte> Read(int start, int length)
    {
        if (!_held.IsEmpty)
            return _held.Slice(start, length);
        byte[] bytes = LargeArrays.Allocate(length);
        file.Read(bytes, offset + start);
        return bytes;
    }
}

/// <summary>The place of a leaf's content.</summary>
internal sealed class SpilledLeaf(SpillChunk chunk, int start, int length, uint checksum)
{
    public SpillChunk Chunk => chunk;

    /// <exception cref="IOException">The disk fails, or returns other bytes.</exception>
    public ReadOnlySpan<byte> Read()
    {
        ReadOnlySpan<byte> bytes = chunk.Read(start, length).Span;
        return Crc32C.Compute(bytes) == checksum
            ? bytes
            : throw new IOException("the temporary file of the key index is damaged; check the disk and restart the member");
    }
}
