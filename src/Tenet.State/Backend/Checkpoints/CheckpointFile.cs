using System.Buffers;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>An open file of blocks, which only grows. Every failure is an <see cref="IOException"/>, after which it must not be used.</summary>
internal sealed class CheckpointFile(IFileSystem files, IFile file, CheckpointOptions options) : IDisposable
{
    /// <summary>A reader merges all blocks of removals, which stay in memory for that.</summary>
    private const int RemovalBlocksMax = 16 * 1024;

    private readonly BlockEncoder _encoder = new();
    private readonly ArrayBufferWriter<byte> _unwritten = new();
    private readonly List<Block> _removals = [];
    private long _added;
    private long _removed;
    private long _synced;
    private Revision _newest;

    public IFile File => file;

    /// <summary>The end of the last block.</summary>
    public BlockPosition End { get; private set; }

    /// <summary>True if most of the file is about records that are gone.</summary>
    public bool IsWorthRewriting => End.Offset > options.StepBytes && (_removed > _added / 2 || _removals.Count > RemovalBlocksMax);

    public static CheckpointFile Create(IFileSystem files, string path, CheckpointOptions options)
    {
        // A leftover may have another name, so it is not emptied.
        files.DeleteFile(path);
        return new(files, files.Open(path, FileOpenMode.CreateNew, FileAccess.ReadWrite), options);
    }

    /// <summary>Verifies an existing file, and cuts off what follows. That is of a commit that did not finish.</summary>
    public void Load(BlockPosition end)
    {
        Verify(end);
        file.SetLength(end.Offset);
    }

    /// <summary>Verifies that an existing file begins with exactly the content that the database names.</summary>
    public void Verify(BlockPosition end)
    {
        BlockReader reader = new(file);
        BlockPosition position = default;
        while (position.Offset < end.Offset)
            Count(reader.Read(ref position, end.Offset));
        if (position != end)
            throw new IOException("the checkpoint is of another state");
        (End, _synced) = (end, end.Offset);
    }

    /// <summary>Reads the records that exist as of the last <see cref="Flush"/>.</summary>
    public LiveSummaries Read() => new(new BlockReader(file), End.Offset, _removals);

    public void Add(in RecordSummary summary)
    {
        if (summary.Revision.Revision <= _newest)
            throw new IOException($"the database has revision {summary.Revision.Revision.Main} out of order");
        _newest = summary.Revision.Revision;
        _encoder.Add(summary);
        if (_encoder.Bytes >= options.BlockBytes)
            EndBlock(isRemoval: false);
    }

    /// <summary>Notes removed records, which ascend.</summary>
    public void Remove(ReadOnlySpan<StoredRevision> records)
    {
        EndBlock(isRemoval: false);
        foreach (StoredRevision record in records)
        {
            _encoder.Add(record);
            if (_encoder.Bytes >= options.BlockBytes)
                EndBlock(isRemoval: true);
        }

        EndBlock(isRemoval: true);
    }

    public void Append(Block block)
    {
        EndBlock(isRemoval: false);
        int size = Block.HeaderBytes + block.Entries.Length;
        if (size > BlockReader.BlockBytesMax)
            throw new IOException($"a checkpoint cannot hold a key of {ByteCounts.Format(size)}");
        End = block.Write(_unwritten.GetSpan(size)[..size], End);
        _unwritten.Advance(size);
        Count(block);
        if (_unwritten.WrittenCount >= options.BlockBytes)
            Write();
    }

    public void Flush()
    {
        EndBlock(isRemoval: false);
        if (_unwritten.WrittenCount > 0)
            Write();
        if (!options.Syncs || _synced == End.Offset)
            return;
        file.SyncData();
        _synced = End.Offset;
    }

    public void Dispose() => file.Dispose();

    private void EndBlock(bool isRemoval)
    {
        if (_encoder.Count > 0)
            Append(_encoder.Finish(isRemoval));
    }

    private void Write()
    {
        CopySpace space = CopySpace.Beside(files, options.Path);
        space.Reserve = options.ReserveBytes;
        if (space.Shortage(_unwritten.WrittenCount) is { } shortage)
            throw new IOException($"the checkpoint {shortage}");
        long offset = End.Offset - _unwritten.WrittenCount;
        if (options.Syncs)
            file.WriteEvenly(_unwritten.WrittenSpan, offset);
        else
            file.Write(_unwritten.WrittenSpan, offset);
        _unwritten.ResetWrittenCount();
    }

    private void Count(Block block)
    {
        if (!block.IsRemoval)
        {
            _added += block.Count;
            return;
        }

        _removed += block.Count;
        _removals.Add(block with { Entries = block.Entries.ToArray() });
    }
}
