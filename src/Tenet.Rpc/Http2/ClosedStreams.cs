namespace Tenet.Rpc.Http2;

/// <summary>
/// The streams that have something to send while their window is closed. They are sorted by <see cref="Http2Stream.WindowOffset"/>, so those that a
/// larger initial window opens are found without a look at the others. The connection's lock guards it.
/// </summary>
internal sealed class ClosedStreams
{
    private static readonly Comparer<Http2Stream> s_order = Comparer<Http2Stream>.Create(static (one, other) => (one.ClosedAt!.Value, one.Id).CompareTo((other.ClosedAt!.Value, other.Id)));

    private SortedSet<Http2Stream>? _streams;

    /// <summary>A stream whose window has opened since it was added; null if there is none.</summary>
    public Http2Stream? Opened => _streams?.Max is { SendWindow: > 0 } widest ? widest : null;

    /// <summary>Called after any change of a stream's producer, waiting data or offset.</summary>
    public void Settle(Http2Stream stream)
    {
        long? offset = stream.WaitsForWindow ? stream.WindowOffset : null;
        if (offset == stream.ClosedAt)
            return;
        _streams ??= new(s_order);
        if (stream.ClosedAt is not null)
            _streams.Remove(stream);
        stream.ClosedAt = offset;
        if (offset is null)
            stream.Account.Resume();
        else
            _streams.Add(stream);
    }
}
