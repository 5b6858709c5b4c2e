using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>
/// Collects the summaries of the history while the database is read from its beginning to its end, and sorts them by revision. They wait in a file,
/// one block for each leaf, so neither they nor the database need to fit in memory.
/// </summary>
internal sealed class LeafSorter(IFileSystem files, CheckpointOptions options, string databasePath) : ILeafVisitor, IDisposable
{
    private readonly BlockEncoder _encoder = new();
    private readonly List<Leaf> _leaves = [];
    private CheckpointFile? _unsorted;
    private Revision _first;
    private Exception? _failure;

    public ReadOnlySpan<byte> BucketName => BucketNames.Of(Bucket.Key);

    /// <summary>False if the history is so small that it has no page of its own.</summary>
    public bool HasLeaves { get; private set; }

    public void Visit(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var summary = RecordSummary.Of(key, value, databasePath);
        if (_encoder.Count == 0)
            _first = summary.Revision.Revision;
        _encoder.Add(summary);
    }

    public void EndLeaf()
    {
        Block block = _encoder.Finish(isRemoval: false);
        HasLeaves = true;
        if (_failure is not null)
            return;
        try
        {
            _unsorted ??= CheckpointFile.Create(files, options.UnsortedPath, options with { Syncs = false });
            _leaves.Add(new Leaf(_first, _unsorted.End.Offset, _unsorted.End.Checksum, Block.HeaderBytes + block.Entries.Length));
            _unsorted.Append(block);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The scan must go on, because it also finds the free pages.
            _failure = failure;
        }
    }

    /// <exception cref="IOException">The disk has failed or is full, now or during the scan.</exception>
    public void CopyTo(CheckpointFile target)
    {
        if (_failure is not null)
            throw new IOException(_failure.Message, _failure);
        _unsorted!.Flush();
        _leaves.Sort(static (left, right) => left.First.CompareTo(right.First));
        BlockReader reader = new(_unsorted.File);
        BlockDecoder summaries = new();
        foreach (Leaf leaf in _leaves)
        {
            BlockPosition position = new(leaf.Offset, leaf.ChecksumBefore);
            summaries.Begin(reader.Read(ref position, leaf.Offset + leaf.Bytes));
            while (summaries.HasMore)
                target.Add(summaries.ReadSummary());
        }
    }

    public void Dispose() => _unsorted?.Dispose();

    private readonly record struct Leaf(Revision First, long Offset, uint ChecksumBefore, int Bytes);
}
