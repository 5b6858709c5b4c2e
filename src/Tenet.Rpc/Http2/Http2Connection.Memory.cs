namespace Tenet.Rpc.Http2;

/// <summary>
/// Limits the memory that a connection can use. No request waits forever: the first large request may always continue, and postponed requests start
/// once the caller has read its responses. All methods here except <see cref="IsPostponed"/> are called under the lock.
/// </summary>
internal sealed partial class Http2Connection
{
    /// <summary>The maximum total of extra window that is granted to requests larger than a stream's window.</summary>
    private const long PromisedMax = 64 * 1024 * 1024;

    /// <summary>The maximum number of buffered bytes of incomplete requests.</summary>
    private const long BufferedMax = 256 * 1024 * 1024;

    /// <summary>The number of unsent response bytes above which new requests are postponed.</summary>
    private const long AnswersMax = 64 * 1024 * 1024;

    /// <summary>The maximum number of postponed requests.</summary>
    private const int PostponedMax = 10_000;

    private readonly Queue<Http2Stream> _asking = new();
    private readonly Queue<Http2Stream> _postponed = new();
    private long _promised;
    private long _buffered;
    private long _answers;

    /// <summary>Counts request bytes that were buffered (positive) or consumed (negative).</summary>
    public void Buffered(int more)
    {
        _buffered += more;
        if (more > 0 && _buffered > BufferedMax)
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "too much data waits for the rest of its requests");
    }

    /// <summary>
    /// Asks for extra window for a request that is larger than its stream's window. It is granted now, or when other requests have been consumed.
    /// </summary>
    public void Ask(Http2Stream stream, int bytes)
    {
        stream.Asked = bytes;
        _asking.Enqueue(stream);
        Promise();
    }

    /// <summary>Releases the extra window of a large request that was consumed or abandoned.</summary>
    public void Fulfil(Http2Stream stream)
    {
        _promised -= stream.Promised;
        (stream.Asked, stream.Promised) = (0, 0);
        Promise();
    }

    private void Promise()
    {
        while (_asking.TryPeek(out Http2Stream? next) && (next.Asked == 0 || _promised == 0 || _promised + next.Asked <= PromisedMax))
        {
            _asking.Dequeue();
            if (next.Asked == 0)
                continue;
            _promised += next.Asked;
            next.Promised += next.Asked;
            next.Widen(next.Asked);
            next.Asked = 0;
        }
    }

    /// <summary>Postpones a request if its caller has too many unread responses. Returns true if it did.</summary>
    private bool IsPostponed(Http2Stream stream)
    {
        if (Volatile.Read(ref _answers) <= AnswersMax)
            return false;
        stream.KeepData();
        lock (_lock)
        {
            if (_postponed.Count >= PostponedMax)
                throw new Http2Exception(Http2Error.EnhanceYourCalm, "too many requests of a caller that does not read the answers");
            _postponed.Enqueue(stream);
        }

        return true;
    }

    /// <summary>Counts response bytes that were queued (positive) or sent (negative). Starts the postponed requests when few enough bytes are left.</summary>
    public void AnswersWait(long more)
    {
        _answers += more;
        if (more > 0 || _answers > AnswersMax || _postponed.Count == 0)
            return;
        Http2Stream[] streams = [.. _postponed];
        _postponed.Clear();
        ThreadPool.UnsafeQueueUserWorkItem(
            static begun =>
            {
                // Not through Http2Stream.Begin, which touches the stream afterwards: by then the reading thread may use it for another request.
                foreach (Http2Stream stream in begun.streams)
                {
                    if (stream.IsAbandoned)
                        stream.Release();
                    else
                        begun._application.Begin(stream);
                }
            },
            (streams, _application),
            preferLocal: false);
    }
}
