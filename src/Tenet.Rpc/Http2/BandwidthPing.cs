namespace Tenet.Rpc.Http2;

/// <summary>
/// Answers the pings with which grpc-go sizes its windows. It sends one for each message that it receives, unless one is unanswered, so they double the
/// reads and writes of a connection with small messages. Such a connection has nothing to measure, and its answer waits until enough data has been sent, or
/// until the next <see cref="Release"/>. Other pings are answered at once (RFC 9113, 6.7). The connection's lock guards it.
/// </summary>
internal sealed class BandwidthPing(FrameOutput output)
{
    /// <summary>Below two thirds of the smallest window, from which grpc-go would take the sample as a reason to widen it.</summary>
    private const int SampleBytes = 32 * 1024;

    private long _sentBytes;
    private bool _isHeld;

    private static ReadOnlySpan<byte> Payload => [2, 4, 16, 16, 9, 14, 7, 7];

    /// <summary>Takes a ping whose answer may wait; false if the caller has to answer it.</summary>
    public bool TryHold(ReadOnlySpan<byte> payload)
    {
        if (!payload.SequenceEqual(Payload))
            return false;
        Release();
        _isHeld = _sentBytes < SampleBytes;
        if (!_isHeld)
            _sentBytes = 0;
        return _isHeld;
    }

    /// <summary>Called before a DATA frame is added to the output.</summary>
    public void Sending(int bytes)
    {
        _sentBytes += bytes;
        if (_sentBytes >= SampleBytes)
            Release();
    }

    /// <summary>Adds the answer that waits to the output; false if there is none.</summary>
    public bool Release()
    {
        if (!_isHeld)
            return false;
        Payload.CopyTo(output.Put(new Frame(Payload.Length, FrameType.Ping, Frame.Ack, 0)));
        (_isHeld, _sentBytes) = (false, 0);
        return true;
    }
}
