using Tenet.Protocol.Http2;

namespace Tenet.Client.Calls.Http2;

/// <summary>
/// An HTTP/2 connection for unary calls, at a fraction of HttpClient's cost per call: all pending requests are sent with one write, and repeated
/// headers are neither encoded nor decoded again. It accepts only requests that it can send at once. For all others <see cref="TryStart"/> returns
/// null, and HttpClient is used.
/// </summary>
internal sealed partial class UnaryConnection : IThreadPoolWorkItem, IDisposable
{
    /// <summary>HTTP/2's defaults for the maximum frame size and the window size.</summary>
    private const int FrameBytesMax = 16 * 1024, WindowBytes = 65_535;
    private const int WaitingBytesMax = 1024 * 1024;

    /// <summary>
    /// A ping is sent after this many ticks without a frame from the server. With more ticks, an unanswered call after a long idle time is detected sooner.
    /// </summary>
    private const int QuietTicksMax = 4;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, UnaryExchange> _exchanges = [];
    private readonly Stream _stream;
    private readonly TimeProvider _time;
    private readonly ITimer? _pings;
    private readonly TimeSpan _pingTimeout;
    private readonly bool _pingsWithoutCalls;
    private byte[] _output = new byte[8 * 1024];
    private byte[] _written = new byte[8 * 1024];
    private int _outputBytes;
    private bool _isWriting;
    private int _readsBefore;
    private int _quietTicks;
    private int _nextStream = 1;
    private long _window = WindowBytes;
    private long _windowOfStream = WindowBytes;
    private uint _exchangesMax = uint.MaxValue;
    private bool _isClosing;
    private bool _hasEnded;

    /// <param name="stream">A new connection to the server.</param>
    /// <param name="options">Settings of the connection.</param>
    /// <param name="runsCallers">True if callers may continue on the thread that reads. Reads must block then.</param>
    /// <param name="opened">Called when the server has sent its settings. Calls can start from then on.</param>
    public UnaryConnection(Stream stream, ChannelOptions options, bool runsCallers, Action<UnaryConnection> opened)
    {
        (_stream, _opened, _time) = (stream, opened, options.Time);
        (_pingTimeout, _pingsWithoutCalls) = (options.KeepAliveTimeout, options.KeepAliveWithoutCalls);
        if (options.KeepAliveTime != Timeout.InfiniteTimeSpan)
            _pings = _time.CreateTimer(static connection => ((UnaryConnection)connection!).Ping(), this, options.KeepAliveTime / QuietTicksMax, options.KeepAliveTime / QuietTicksMax);
        if (runsCallers)
            _watch = RealTime.CreateTimer(static connection => ((UnaryConnection)connection!).Watch(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>True until the server or the network ends the connection.</summary>
    public bool IsOpen => !Volatile.Read(ref _isClosing);

    /// <summary>Called whenever bytes have arrived.</summary>
    public Action? Heard { get; set; }

    /// <summary>Sends a request, or returns null if it would have to wait.</summary>
    /// <param name="head">Its header block.</param>
    /// <param name="body">Its whole body.</param>
    /// <param name="bytesMax">The maximum size of the response's message.</param>
    /// <param name="reader">Gets the response as it arrives, for a caller that must not depend on the thread pool.</param>
    /// <param name="staysOpen">True if the request ends only with <see cref="EndRequest"/> or <see cref="Release"/>.</param>
    public UnaryExchange? TryStart(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, int bytesMax, BlockingBody? reader = null, bool staysOpen = false)
    {
        UnaryExchange exchange;
        bool writes = false, alone = false;
        lock (_lock)
        {
            if (_isClosing || body.Length > Math.Min(FrameBytesMax, Math.Min(_window, _windowOfStream)) || head.Length >= FrameBytesMax
                || _exchanges.Count >= _exchangesMax || _outputBytes > WaitingBytesMax)
                return null;
            exchange = new UnaryExchange(this, _nextStream, bytesMax, reader) { IsSending = staysOpen };
            _nextStream += 2;

            // That was the last stream ID: later calls need another connection.
            _isClosing = _nextStream > int.MaxValue - 2;
            _window -= body.Length;
            _exchanges.Add(exchange.Stream, exchange);
            if (exchange.Stream == 1)
                Append(FrameType.Headers, EndHeaders, exchange.Stream, [EmptyHeaderTable.Update, .. head]);
            else
                Append(FrameType.Headers, EndHeaders, exchange.Stream, head);
            Append(FrameType.Data, staysOpen ? default : EndStream, exchange.Stream, body);
            if (_reader != Environment.CurrentManagedThreadId)
                (writes, alone) = (BeginsToWrite(), _exchanges.Count == 1 || reader is not null);
        }

        // On the reader thread, requests are sent after all callers there have run. On other threads a lone request is sent at once; otherwise the
        // write is queued, so that it includes the requests of callers that are about to run.
        if (writes && alone)
            _ = WriteAsync();
        else if (writes)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        return exchange;
    }

    /// <summary>Ends an exchange, unless it has ended already, and tells the server.</summary>
    /// <param name="exchange">The exchange.</param>
    /// <param name="failure">The exception for the caller; null to let it read the part of the response that has arrived.</param>
    public void Cancel(UnaryExchange exchange, Exception? failure)
    {
        lock (_lock)
        {
            if (!_exchanges.Remove(exchange.Stream))
                return;
            Reset(exchange);
        }

        Write();
        if (failure is null)
            exchange.Succeed();
        else
            exchange.Fail(failure);
    }

    /// <summary>Ends a request that has stayed open.</summary>
    public void EndRequest(UnaryExchange exchange)
    {
        lock (_lock)
        {
            if (!exchange.IsSending || !_exchanges.ContainsKey(exchange.Stream))
                return;
            exchange.IsSending = false;
            Append(FrameType.Data, EndStream, exchange.Stream, []);
        }

        Write();
    }

    /// <summary>Closes whichever direction of an exchange is still open. Nobody may wait for it.</summary>
    public void Release(UnaryExchange exchange)
    {
        lock (_lock)
        {
            if (_exchanges.Remove(exchange.Stream) || exchange.IsSending)
                Reset(exchange);
        }

        Write();
    }

    /// <summary>Closes the connection. Its calls fail with this reason.</summary>
    public void Abort(IOException reason) => End(reason);

    public void Dispose() => End(new ObjectDisposedException(nameof(UnaryConnection)));

    void IThreadPoolWorkItem.Execute() => _ = WriteAsync();

    private void Write()
    {
        bool writes;
        lock (_lock)
            writes = BeginsToWrite();
        if (writes)
            _ = WriteAsync();
    }

    /// <summary>True if the caller must call <see cref="WriteAsync"/>. Called under the lock.</summary>
    private bool BeginsToWrite()
    {
        if (_isWriting || _outputBytes == 0)
            return false;
        return _isWriting = true;
    }

    private async Task WriteAsync()
    {
        try
        {
            while (true)
            {
                int bytes;
                lock (_lock)
                {
                    if (_outputBytes == 0)
                    {
                        _isWriting = false;
                        return;
                    }

                    (_output, _written, bytes, _outputBytes) = (_written, _output, _outputBytes, 0);
                }

                await _stream.WriteAsync(_written.AsMemory(0, bytes)).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            End(failure);
        }
    }

    /// <summary>Called under the lock.</summary>
    private void Reset(UnaryExchange exchange)
    {
        exchange.IsSending = false;
        Append(FrameType.ResetStream, 0, exchange.Stream, [0, 0, 0, (byte)Http2Error.Cancel]);
    }

    /// <summary>Adds a frame to the output buffer. Called under the lock.</summary>
    private void Append(FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        int end = _outputBytes + FrameHeadBytes + payload.Length;
        if (end > _output.Length)
            Array.Resize(ref _output, Math.Max(end, 2 * _output.Length));
        WriteFrame(_output.AsSpan(_outputBytes), type, flags, stream, payload);
        _outputBytes = end;
    }

    /// <summary>Ends the connection and all its calls.</summary>
    private void End(Exception failure)
    {
        ContinueOnPool();
        UnaryExchange[] left;
        lock (_lock)
        {
            if (_hasEnded)
                return;
            (_isClosing, _hasEnded) = (true, true);
            left = [.. _exchanges.Values];
            _exchanges.Clear();
        }

        _pings?.Dispose();
        _watch?.Dispose();
        _stream.Dispose();
        foreach (UnaryExchange exchange in left)
            exchange.Fail(_goAway is { } code and not Http2Error.None ? new HttpProtocolException((long)code, "the server has closed the connection", failure) : failure);
    }

    /// <summary>Pings the server if nothing has been received for a while.</summary>
    private void Ping()
    {
        int reads = Volatile.Read(ref _reads);
        lock (_lock)
        {
            _quietTicks = reads == _readsBefore ? _quietTicks + 1 : 0;
            _readsBefore = reads;
            if (_quietTicks < QuietTicksMax || (_exchanges.Count == 0 && !_pingsWithoutCalls))
                return;
            _quietTicks = 0;
            Append(FrameType.Ping, 0, 0, stackalloc byte[8]);
        }

        Write();
        _ = CheckAsync(reads);
    }

    /// <summary>Ends the connection if nothing, not even the ping's answer, arrives within the ping timeout.</summary>
    private async Task CheckAsync(int reads)
    {
        await Task.Delay(_pingTimeout, _time).ConfigureAwait(false);
        if (Volatile.Read(ref _reads) == reads)
            End(new IOException("no answer to a ping", new TimeoutException()));
    }
}
