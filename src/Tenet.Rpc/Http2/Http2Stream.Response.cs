namespace Tenet.Rpc.Http2;

/// <summary>The answer's data that waits, and the writer that waits for it to leave. One writer at a time.</summary>
internal sealed partial class Http2Stream
{
    /// <summary>The number of bytes of an answer that may wait for their turn on the connection before its writer has to wait.</summary>
    private const int WaitingBytesMax = 64 * 1024;

    private TaskCompletionSource? _writer;
    private long _waitingCharged;
    private MessageBoundary _sent;

    /// <summary>The number of bytes that the caller still accepts on this stream.</summary>
    public long SendWindow => connection.Responses.InitialWindow + WindowOffset;

    /// <summary>What the caller has added to the window, minus what was sent.</summary>
    public long WindowOffset { get; set; }

    /// <summary>True if it has something to send, and its window is closed.</summary>
    public bool WaitsForWindow => SendWindow <= 0 && (Waiting is not null || Producer is not null);

    /// <summary>The offset by which <see cref="ClosedStreams"/> has sorted it; null if it is not there.</summary>
    public long? ClosedAt { get; set; }

    public bool HasHeaders { get; set; }

    /// <summary>The data that waits to be sent; null if there is none.</summary>
    public PooledPieces? Waiting { get; set; }

    /// <summary>The trailers, which are sent after all waiting data.</summary>
    public ResponseField[]? Last { get; set; }

    /// <summary>Its place among the streams that have data to send.</summary>
    public LinkedListNode<Http2Stream> ReadyPlace => field ??= new LinkedListNode<Http2Stream>(this);

    /// <summary>Its place among the streams that wait for a turn (<see cref="ProducerTurns"/>).</summary>
    public LinkedListNode<Http2Stream>? TurnPlace { get; set; }

    /// <summary>The writer that waits to encode a piece. It gets the piece's size.</summary>
    public TaskCompletionSource<int>? Producer { get; set; }

    public bool HasTurn { get; set; }

    /// <summary>True from the start of a turn until its piece is queued.</summary>
    public bool IsProducing { get; set; }

    /// <summary>True if the caller has got only a part of a gRPC message.</summary>
    public bool IsInMessage => _sent.IsInside;

    /// <summary>While memory is short, a writer gets no further ahead than one message.</summary>
    private bool IsFull => Waiting is { } waiting && (waiting.Length > WaitingBytesMax || waiting.Length > SendWindow || Account.Budget.IsShort);

    /// <summary>Completes when the next message can be sent, or when the caller has gone.</summary>
    public ValueTask WaitToWriteAsync()
    {
        lock (sync)
        {
            if (!IsFull)
                return ValueTask.CompletedTask;
            _writer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return new ValueTask(_writer.Task);
        }
    }

    /// <summary>Waits for a turn to encode a piece of a large answer. The piece must be sent, or the stream must end.</summary>
    /// <returns>The size that the piece should have; 0 if the caller has gone.</returns>
    public Task<int> WaitToProduceAsync()
    {
        lock (sync)
        {
            if (IsGone)
                return Task.FromResult(0);
            TaskCompletionSource<int> producer = Producer = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
            connection.Responses.Settle(this);
            return producer.Task;
        }
    }

    /// <summary>Moves waiting data into a frame. Only this can split a message: what does not wait is sent whole. Holds the lock.</summary>
    public void TakeWaiting(Span<byte> frame)
    {
        Waiting!.Take(frame);
        _sent.Pass(frame);
    }

    /// <summary>Charges the waiting data, notes a stall, and wakes a writer that may go on. Holds the lock.</summary>
    public void SettleWaiting()
    {
        if (WaitsForWindow)
        {
            // The rest of a piece may wait for a long time, in a buffer that is nearly empty.
            Waiting?.Trim();
            Account.StallOnce();
        }

        long capacity = Waiting?.Capacity ?? 0;
        Account.Charge(capacity - _waitingCharged);
        _waitingCharged = capacity;
        if (_writer is null || IsFull)
            return;
        _writer.TrySetResult();
        _writer = null;
    }

    private void DropAnswer()
    {
        Last = null;
        if (Waiting is null && Producer is null && !HasTurn && TurnPlace?.List is null && ClosedAt is null)
            return;
        Waiting?.Clear();
        Producer?.TrySetResult(0);
        (Waiting, Producer, IsProducing) = (null, null, false);
        connection.Responses.Settle(this);
    }
}
