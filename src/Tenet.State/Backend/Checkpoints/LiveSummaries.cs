namespace Tenet.State.Backends.Checkpoints;

/// <summary>Reads the summaries of a checkpoint in order, without those that were removed later.</summary>
internal sealed class LiveSummaries
{
    private readonly BlockReader _blocks;
    private readonly long _end;
    private readonly BlockDecoder _summaries = new();
    private readonly PriorityQueue<BlockDecoder, StoredRevision> _removals = new();
    private BlockPosition _position;

    public LiveSummaries(BlockReader blocks, long end, List<Block> removals)
    {
        (_blocks, _end) = (blocks, end);
        foreach (Block block in removals)
        {
            BlockDecoder removed = new();
            removed.Begin(block);
            _removals.Enqueue(removed, removed.ReadRevision());
        }
    }

    /// <summary>The end of the last block that was read.</summary>
    public long Offset => _position.Offset;

    /// <param name="summary">It is valid until the next call.</param>
    /// <param name="stopAt">No block is begun at or after this offset.</param>
    /// <exception cref="IOException">The file is damaged, or cannot be read.</exception>
    public bool TryRead(out RecordSummary summary, long stopAt = long.MaxValue)
    {
        while (_summaries.HasMore || BeginBlock(Math.Min(stopAt, _end)))
        {
            summary = _summaries.ReadSummary();
            if (!IsRemoved(summary.Revision))
                return true;
        }

        summary = default;
        return false;
    }

    private bool BeginBlock(long stopAt)
    {
        while (!_summaries.HasMore && Offset < stopAt)
        {
            if (_blocks.Read(ref _position, _end) is { IsRemoval: false } block)
                _summaries.Begin(block);
        }

        return _summaries.HasMore;
    }

    private bool IsRemoved(StoredRevision record)
    {
        bool isRemoved = false;
        while (_removals.TryPeek(out BlockDecoder? block, out StoredRevision next) && next.Revision <= record.Revision)
        {
            isRemoved |= next == record;
            _ = block.HasMore ? _removals.DequeueEnqueue(block, block.ReadRevision()) : _removals.Dequeue();
        }

        return isRemoved;
    }
}
