namespace Tenet.State.Backends.Checkpoints;

/// <summary>Copies a checkpoint in steps, without the records that were removed when it began. Blocks that are added meanwhile are copied as they are.</summary>
internal sealed class CheckpointRewrite(CheckpointFile source, CheckpointFile target)
{
    private readonly LiveSummaries _live = source.Read();
    private readonly long _liveEnd = source.End.Offset;
    private readonly BlockReader _later = new(source.File);
    private BlockPosition _position = source.End;

    /// <summary>Reads about so many bytes of the source. Returns true if the target has caught up.</summary>
    public bool Step(long bytes)
    {
        long stopAt = _live.Offset + (_position.Offset - _liveEnd) + bytes;
        while (_live.TryRead(out RecordSummary summary, stopAt))
            target.Add(summary);
        while (_position.Offset < Math.Min(stopAt, source.End.Offset))
            target.Append(_later.Read(ref _position, source.End.Offset));
        return _live.Offset == _liveEnd && _position == source.End;
    }
}
