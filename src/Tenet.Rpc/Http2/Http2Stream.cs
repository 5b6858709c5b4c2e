using System.Diagnostics.CodeAnalysis;

namespace Tenet.Rpc.Http2;

/// <summary>
/// One request and its answer. The object serves one request after another, so that a request costs no memory of its own. The connection's lock guards it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of a token holds nothing that the collector could not take; others may still fire it.")]
internal sealed partial class Http2Stream(Http2Connection connection, Lock sync)
{
    /// <summary>The number of bytes of an answer that may wait to be sent before its writer has to wait.</summary>
    private const int WaitingBytesMax = 64 * 1024;

    private CancellationTokenSource? _cancellation;
    private TaskCompletionSource? _writer;
    private bool _isCanceled;
    private bool _isReleased;

    public Http2Connection Connection => connection;

    public int Id { get; private set; }

    public RequestHead Head { get; private set; } = null!;

    /// <summary>The application's state, which is kept from one request to the next.</summary>
    public object? State { get; set; }

    /// <summary>True if the caller has gone or the answer is complete.</summary>
    public bool IsGone { get; private set; }

    /// <summary>Whether the caller has given the request up, or its connection is lost.</summary>
    public bool IsAbandoned { get; private set; }

    /// <summary>The number of bytes that the caller still accepts on this stream.</summary>
    public long SendWindow { get; set; }

    /// <summary>The data that waits to be sent.</summary>
    public PooledPieces? Waiting { get; set; }

    /// <summary>The trailers, which are sent after all waiting data.</summary>
    public ResponseField[]? Last { get; set; }

    /// <summary>True if the stream is in the queue of streams that have data to send.</summary>
    public bool IsReady { get; set; }

    /// <summary>Fires when the caller has abandoned the request. The handler's side may also cancel it for its own reasons.</summary>
    public CancellationTokenSource Cancellation
    {
        get
        {
            lock (sync)
            {
                if (_cancellation is not null)
                    return _cancellation;
                _cancellation = new CancellationTokenSource();
                if (!IsAbandoned)
                    return _cancellation;
                _isCanceled = true;
            }

            _cancellation.Cancel();
            return _cancellation;
        }
    }

    /// <summary>A request begins.</summary>
    public void Open(int id, RequestHead head, int sendWindow, bool hasAllData)
    {
        Id = id;
        Head = head;
        SendWindow = sendWindow;
        HasAllData = hasAllData;
        HasBegun = false;
        _window = WindowBytes;
        _credit = 0;
        (IsGone, IsAbandoned, _isReleased, _isCanceled) = (false, false, false, false);
    }

    /// <summary>The caller has gone: drops what waits to be sent, and wakes readers and writers.</summary>
    public void Abandon()
    {
        CancellationTokenSource? cancellation;
        TaskCompletionSource? writer;
        bool isAwaited;
        lock (sync)
        {
            if (IsGone)
                return;
            IsAbandoned = true;
            cancellation = _cancellation;
            _isCanceled = cancellation is not null;
            (writer, _writer) = (_writer, null);
            isAwaited = TakeWaiter();
            End();
        }

        // Cancellation callbacks must not hold up the connection.
        if (cancellation is not null)
            ThreadPool.UnsafeQueueUserWorkItem(static source => source.Cancel(), cancellation, preferLocal: false);
        writer?.TrySetResult();
        if (isAwaited)
            Wake();
    }

    /// <summary>Nothing is sent on this stream any more. Holds the lock.</summary>
    public void End()
    {
        IsGone = true;
        if (Waiting is { } waiting)
        {
            connection.AnswersWait(-waiting.Length);
            waiting.Clear();
            Waiting = null;
        }

        Last = null;
        Recycle();
    }

    /// <summary>Called when the request was answered or given up. The caller of this method must not use the stream afterwards.</summary>
    public void Release()
    {
        lock (sync)
        {
            _isReleased = true;
            connection.Released();
            Recycle();
        }
    }

    /// <summary>Completes when more of the answer can be sent, or when the caller has gone.</summary>
    public ValueTask WaitToWriteAsync()
    {
        lock (sync)
        {
            if (IsGone || !IsFull)
                return ValueTask.CompletedTask;
            _writer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return new ValueTask(_writer.Task);
        }
    }

    /// <summary>Wakes a waiting writer if enough data has been sent. Holds the lock.</summary>
    public void SignalWriter()
    {
        if (_writer is null || IsFull)
            return;
        _writer.TrySetResult();
        _writer = null;
    }

    private bool IsFull => Waiting is { Length: > WaitingBytesMax };

    /// <summary>Makes the object available for the next request when it is not used any more.</summary>
    private void Recycle()
    {
        if (!IsGone || !_isReleased)
            return;
        DropData();
        Head = null!;
        if (_isCanceled || _cancellation?.TryReset() == false)
            _cancellation = null;
        connection.Recycle(this);
    }
}
