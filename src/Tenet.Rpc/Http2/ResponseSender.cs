using Tenet.Foundation;

namespace Tenet.Rpc.Http2;

/// <summary>
/// Turns responses into frames within the caller's windows (RFC 9113, 5.2). A short response goes into the output at once. Longer data waits at its
/// stream, and the streams take turns, one frame each. So a stream whose window is closed holds up only itself.
/// </summary>
/// <remarks>
/// No frame of the caller makes this walk over the streams. A new initial window is one assignment, and <see cref="FillOutput"/> finds the streams that
/// it has opened or closed one by one, as it sends.
/// </remarks>
internal sealed class ResponseSender(Http2Connection connection)
{
    /// <summary>The number of bytes of long responses that are sent in one write. With trailers and TLS, they fit into a buffer of 64 KiB.</summary>
    private const int WriteBytes = 62 * 1024;

    private readonly FrameOutput _output = connection.Output;

    /// <summary>Streams with waiting data, whose window was open at the last look.</summary>
    private readonly LinkedList<Http2Stream> _ready = new();

    private readonly ClosedStreams _closed = new();
    private long _window = ushort.MaxValue;

    /// <summary>The only stream whose window a new initial window is checked against. Any other is checked at its next WINDOW_UPDATE.</summary>
    private Http2Stream? _widest;

    public ProducerTurns Producers { get; } = new();

    /// <summary>The window of a new stream: the caller's SETTINGS_INITIAL_WINDOW_SIZE.</summary>
    public int InitialWindow { get; private set; } = ushort.MaxValue;

    /// <summary>True if <see cref="FillOutput"/> has work.</summary>
    public bool HasReady => _window > 0 && (_ready.Count > 0 || _closed.Opened is not null);

    /// <summary>Sends the headers, data and trailers of a response; each is optional. Data that does not fit into the windows is queued.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="fields">The headers that follow the HTTP status 200; null if they were sent before.</param>
    /// <param name="data">The data.</param>
    /// <param name="last">The trailers, which end the response; null if more follows.</param>
    public void Send(Http2Stream stream, ResponseField[]? fields, ReadOnlySpan<byte> data, ResponseField[]? last)
    {
        lock (connection.Sync)
        {
            if (!Begin(stream, fields, isOk: true))
                return;
            if (data.Length > 0)
                PutOrQueue(stream, data);
            Finish(stream, last);
        }
    }

    /// <summary>Same as the other overload, for long data. Takes ownership of the data.</summary>
    public void Send(Http2Stream stream, ResponseField[]? fields, PooledPieces data, ResponseField[]? last)
    {
        lock (connection.Sync)
        {
            if (!Begin(stream, fields, isOk: true))
            {
                data.Clear();
                return;
            }

            if (stream.Waiting is not null)
                stream.Waiting.TakeOver(data);
            else if (data.Length > 0)
                stream.Waiting = data;
            else
                data.Clear();
            stream.IsProducing = false;
            Settle(stream);
            Finish(stream, last);
        }
    }

    /// <summary>Sends a header block without data.</summary>
    public void SendFields(Http2Stream stream, ResponseField[] fields, bool isOk, bool isLast)
    {
        lock (connection.Sync)
        {
            if (!Begin(stream, fields: null, isOk))
                return;
            _output.PutHeaders(stream.Id, isOk, fields, isLast);
            stream.HasHeaders = true;
            if (isLast)
                End(stream);
            connection.Writer.Schedule();
        }
    }

    /// <summary>
    /// Ends a response at once, and drops its waiting data. Trailers need no window (RFC 9113, 6.9), so even a caller that does not read learns the
    /// reason. Holds the lock; the caller abandons the stream afterwards.
    /// </summary>
    /// <param name="stream">A stream that has not ended.</param>
    /// <param name="fields">The last header block; null to reset the stream instead.</param>
    /// <param name="reset">The code of the reset.</param>
    public void Cut(Http2Stream stream, ResponseField[]? fields, Http2Error reset)
    {
        connection.Streams.Remove(stream.Id);
        // Clients that measure the connection send a ping for these headers too.
        connection.Options.Pings?.Answered();
        if (fields is not null)
            _output.PutHeaders(stream.Id, isOk: !stream.HasHeaders, fields, isLast: true);
        if (fields is null || !stream.HasAllData)
            _output.PutReset(stream.Id, reset);
        connection.Shutdown.FinishIfIdle();
        connection.Writer.Schedule();
    }

    /// <summary>Resets a stream with an error code (RFC 9113, 5.4.2) and abandons its request.</summary>
    public void Reset(int id, Http2Error error)
    {
        lock (connection.Sync)
        {
            Http2Stream? stream = connection.Streams.Remove(id);
            _output.PutReset(id, error);
            connection.Shutdown.FinishIfIdle();
            connection.Writer.Schedule();
            stream?.Abandon();
        }
    }

    /// <summary>Applies a new initial window to all streams, whose windows may become negative (RFC 9113, 6.9.2). Holds the lock.</summary>
    public void SetInitialWindow(int bytes)
    {
        InitialWindow = bytes;
        if (_widest is { IsGone: false, SendWindow: > int.MaxValue })
            throw new Http2Exception(Http2Error.FlowControl, "a window becomes too large");
    }

    /// <summary>Widens the connection's window, which must stay below 2³¹ (RFC 9113, 6.9.1). Holds the lock.</summary>
    public void Widen(int more)
    {
        if (_window <= 0)
            connection.Account.Own.Resume();
        _window += more;
        if (_window > int.MaxValue)
            throw new Http2Exception(Http2Error.FlowControl, "the connection's window becomes too large");
    }

    /// <summary>Widens a stream's window; false if it becomes too large. Holds the lock.</summary>
    public bool Widen(Http2Stream stream, int more)
    {
        stream.WindowOffset += more;
        if (stream.SendWindow > int.MaxValue)
            return false;
        if (_widest is not { IsGone: false } || _widest.WindowOffset < stream.WindowOffset)
            _widest = stream;
        Settle(stream);
        return true;
    }

    /// <summary>Adds frames of waiting data to the output, one of each stream in turn. Holds the lock.</summary>
    public void FillOutput()
    {
        while (_output.Length < WriteBytes && _window > 0 && NextReady() is { } stream)
        {
            _ready.RemoveFirst();
            PooledPieces waiting = stream.Waiting!;
            int sendable = (int)Math.Min(Math.Min(waiting.Length, WriteBytes - _output.Length), Math.Min(_window, stream.SendWindow));
            _output.Reserve(sendable);
            int count = Math.Min(sendable, Frame.LengthMax);
            Invariant.That(count > 0, $"stream {stream.Id} is ready with {waiting.Length} bytes and a window of {stream.SendWindow}");
            stream.TakeWaiting(PutData(stream, count));
            connection.Options.Pings?.Answered();
            if (waiting.Length == 0)
                stream.Waiting = null;
            Settle(stream);
            if (stream is { Waiting: null, Last: { } last })
                PutLast(stream, last);
        }

        if (_window <= 0 && _ready.Count > 0)
            connection.Account.Own.StallOnce();
    }

    /// <summary>Brings the queues, the account and the writer of a stream up to date with its data and its window. Holds the lock.</summary>
    public void Settle(Http2Stream stream)
    {
        bool isReady = stream.Waiting is not null && stream.SendWindow > 0;
        if (isReady && stream.ReadyPlace.List is null)
            _ready.AddLast(stream.ReadyPlace);
        else if (!isReady && stream.ReadyPlace.List is not null)
            _ready.Remove(stream.ReadyPlace);
        _closed.Settle(stream);
        stream.SettleWaiting();
        Producers.Settle(stream);
    }

    /// <summary>Gets the first ready stream. Of those that the initial window has opened, one joins the queue for each frame that is sent.</summary>
    private Http2Stream? NextReady()
    {
        while (_ready.First?.Value is { SendWindow: <= 0 } closed)
            Settle(closed);
        while (_closed.Opened is { } opened)
        {
            Settle(opened);
            if (opened.ReadyPlace.List is not null)
                break;
        }

        return _ready.First?.Value;
    }

    /// <returns>False if nothing may be sent on the stream.</returns>
    private bool Begin(Http2Stream stream, ResponseField[]? fields, bool isOk)
    {
        if (stream.IsGone || connection.Shutdown.IsOver)
            return false;
        connection.Options.Pings?.Answered();
        if (fields is null)
            return true;
        _output.PutHeaders(stream.Id, isOk, fields, isLast: false);
        stream.HasHeaders = true;
        return true;
    }

    private void PutOrQueue(Http2Stream stream, ReadOnlySpan<byte> data)
    {
        bool fits = data.Length <= Math.Min(Frame.LengthMax, Math.Min(_window, stream.SendWindow));
        if (fits && stream.Waiting is null && _output.Length < SocketWriter.CrowdedBytes / 2)
        {
            data.CopyTo(PutData(stream, data.Length));
            return;
        }

        (stream.Waiting ??= new PooledPieces()).Write(data);
        Settle(stream);
    }

    private Span<byte> PutData(Http2Stream stream, int bytes)
    {
        connection.IdleFrames.Reset();
        connection.Bandwidth.Sending(bytes);
        _window -= bytes;
        stream.WindowOffset -= bytes;
        return _output.Put(new Frame(bytes, FrameType.Data, 0, stream.Id));
    }

    private void Finish(Http2Stream stream, ResponseField[]? last)
    {
        if (last is not null && stream.Waiting is null)
            PutLast(stream, last);
        else
            stream.Last = last;
        connection.Writer.Schedule();
    }

    private void PutLast(Http2Stream stream, ResponseField[] last)
    {
        if (last.Length > 0)
            _output.PutHeaders(stream.Id, isOk: false, last, isLast: true);
        else
            _output.Put(new Frame(0, FrameType.Data, Frame.EndStream, stream.Id));
        End(stream);
    }

    /// <summary>Ends a stream whose response is complete. RST_STREAM with NO_ERROR tells the caller not to send the rest of its request (RFC 9113, 8.1).</summary>
    private void End(Http2Stream stream)
    {
        if (!stream.HasAllData)
            _output.PutReset(stream.Id, Http2Error.None);
        connection.Streams.Remove(stream.Id);
        stream.End();
        connection.Shutdown.FinishIfIdle();
    }
}
