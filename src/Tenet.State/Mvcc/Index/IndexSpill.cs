using Tenet.Foundation.Files;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// Moves the leaves of an index to a file and back, so that another index can have their memory. The index works as before meanwhile: a read gets
/// each leaf from the file, and a write takes its leaf back. The lock is held for one chunk at a time, and not while the chunk is written or read.
/// </summary>
internal sealed class IndexSpill(KeyIndex index, ReaderWriterLockSlim indexLock, IFile file)
{
    private const int ChunkBytes = 64 * 1024;
    private const int ChunkLeavesMax = 256;

    private readonly List<SpillChunk> _chunks = [];

    public KeyIndex Index => index;

    /// <exception cref="IOException">The file cannot be written. The index is complete, and partly spilled.</exception>
    public void MoveOut()
    {
        SpillWriter writer = new();
        long offset = 0;
        for (IndexLeaf? next = index.FirstLeaf; next is not null; writer.Clear())
        {
            SpillChunk chunk = new(file, offset);
            _chunks.Add(chunk);
            Locked(() => next = Fill(chunk, writer, next));
            chunk.WriteToFile();
            Locked(chunk.Release);
            offset += chunk.Length;
        }
    }

    /// <exception cref="IOException">The file cannot be read. The index still needs it.</exception>
    public void MoveBack()
    {
        foreach (SpillChunk chunk in _chunks)
        {
            ReadOnlyMemory<byte> bytes = chunk.Read(0, chunk.Length);
            Locked(() => chunk.LoadLeaves(bytes));
        }
    }

    // A leaf that was joined with its neighbour since the last chunk still leads to the leaves after it.
    private static IndexLeaf? Fill(SpillChunk chunk, SpillWriter writer, IndexLeaf? leaf)
    {
        for (int i = 0; leaf is not null && i < ChunkLeavesMax && chunk.Length < ChunkBytes; i++, leaf = leaf.Next)
            leaf.Spill(chunk, writer);
        return leaf;
    }

    private void Locked(Action change)
    {
        indexLock.EnterWriteLock();
        try
        {
            change();
        }
        finally
        {
            indexLock.ExitWriteLock();
        }
    }
}
