using System.Buffers;
using System.Diagnostics;
using System.Threading.Tasks.Sources;

namespace Tenet.Rpc.Http2;

/// <summary>The request's data. One reader at a time.</summary>
internal sealed partial class Http2Stream : IValueTaskSource
{
    /// <summary>The number of bytes that a caller may send before they are read: the default of HTTP/2.</summary>
    private const int WindowBytes = ushort.MaxValue;

    /// <summary>What padding adds to a frame at most (RFC 9113, 6.1). A caller that pads every frame needs it beyond its message.</summary>
    private const int PaddingBytesMax = 256;

    private ManualResetValueTaskSourceCore<bool> _more;
    private CancellationTokenRegistration _registration;
    private ArraySegment<byte> _lent;
    private readonly PooledPieces _data = new();
    private int _window;
    private int _credit;
    private long _dataCharged;
    private bool _isAwaited;
    private bool _isPrepaid;

    /// <summary>What is left of the declared length; null if the length is not checked.</summary>
    private long? _bodyBytesLeft;

    /// <summary>True if all data of the request has arrived.</summary>
    public bool HasAllData { get; private set; }

    /// <summary>True if the reader may continue on the thread that receives the data. It must not take long then.</summary>
    public bool ContinuesAtOnce { get; set; }

    /// <summary>
    /// Copies the data out of the receive buffer, which is reused when <see cref="Begin"/> returns. Code that reads the data later must call this
    /// first.
    /// </summary>
    public void KeepData()
    {
        if (_lent.Count == 0)
            return;
        lock (sync)
            Append(_lent);
        _lent = default;
    }

    /// <summary>Adds received data. Holds the lock.</summary>
    /// <param name="data">The data. If the request has not begun, it may be used in place until <see cref="Begin"/> has returned.</param>
    /// <param name="charged">The number of bytes that count against the window, including padding.</param>
    /// <param name="isLast">Whether nothing follows.</param>
    public DataOutcome TakeData(ArraySegment<byte> data, int charged, bool isLast)
    {
        if (HasAllData)
            return DataOutcome.AfterTheEnd;
        if (charged > _window)
            return DataOutcome.TooMuch;
        _bodyBytesLeft -= data.Count;
        if (_bodyBytesLeft < 0 || (isLast && _bodyBytesLeft > 0))
            return DataOutcome.WrongLength;
        HasAllData = isLast;
        _window -= charged;
        _credit += charged - data.Count;
        if (!HasBegun && isLast && _data.Length == 0)
            _lent = data;
        else if (data.Count > 0)
            Append(data);
        if (!HasBegun)
            return isLast ? DataOutcome.Whole : DataOutcome.Taken;
        return TakeWaiter() ? DataOutcome.Awaited : DataOutcome.Taken;
    }

    /// <summary>Wakes the reader that waits for data.</summary>
    public void Wake(bool mayRunHere)
    {
        _more.RunContinuationsAsynchronously = !mayRunHere || !ContinuesAtOnce || connection.Requests.IsLate(Stopwatch.GetTimestamp());
        _more.SetResult(true);
    }

    /// <summary>Gets the received data. It is valid until <see cref="Use"/>, which must follow.</summary>
    public ReadOnlySequence<byte> Read()
    {
        if (_lent.Count > 0)
            return new ReadOnlySequence<byte>(_lent.Array!, _lent.Offset, _lent.Count);
        lock (sync)
            return _data.Read();
    }

    /// <summary>Consumes the first bytes of the data.</summary>
    public void Use(int count)
    {
        if (_lent.Count > 0)
        {
            _lent = default;
            return;
        }

        lock (sync)
        {
            if (count == 0)
                return;
            _data.Use(count);
            _credit += count;
            _isPrepaid = false;
            ChargeData();
            if (_credit > WindowBytes / 2 && !HasAllData && !IsGone)
                Widen(_credit);
        }
    }

    /// <summary>The number of bytes of a message of this size that the caller may not send yet. Only the reader can change that.</summary>
    public long MissingWindow(long wanted)
    {
        lock (sync)
            return wanted + PaddingBytesMax - _data.Length - _window;
    }

    /// <summary>Lets the caller send a message that is larger than the stream's window. Its memory is reserved, so its data is not charged again.</summary>
    public void Admit(int missingWindow)
    {
        lock (sync)
        {
            _isPrepaid = true;
            ChargeData();
            if (!IsGone)
                Widen(missingWindow);
        }
    }

    /// <summary>Completes when more data has arrived than the reader has seen, or when no more will arrive.</summary>
    /// <param name="seen">How much was seen.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public ValueTask MoreAsync(long seen, CancellationToken cancellation)
    {
        lock (sync)
        {
            if (IsGone || HasAllData || _data.Length > seen)
                return ValueTask.CompletedTask;
            _more.Reset();
            _isAwaited = true;
        }

        if (cancellation.CanBeCanceled)
            _registration = cancellation.UnsafeRegister(static (stream, token) => ((Http2Stream)stream!).EndWait(token), this);
        return new ValueTask(this, _more.Version);
    }

    void IValueTaskSource.GetResult(short token)
    {
        _registration.Dispose();
        _registration = default;
        _more.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _more.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _more.OnCompleted(continuation, state, token, flags);

    private void EndWait(CancellationToken cancellation)
    {
        lock (sync)
        {
            if (!TakeWaiter())
                return;
        }

        _more.RunContinuationsAsynchronously = true;
        _more.SetException(new OperationCanceledException(cancellation));
    }

    private bool TakeWaiter()
    {
        bool isAwaited = _isAwaited;
        _isAwaited = false;
        return isAwaited;
    }

    /// <summary>Lets the caller send more. Holds the lock.</summary>
    private void Widen(int more)
    {
        _window += more;
        _credit = Math.Max(0, _credit - more);
        connection.Output.PutWindowUpdate(Id, more);
        connection.Writer.Schedule();
    }

    private void Append(ReadOnlySpan<byte> data)
    {
        // The first window of each request arrives unasked, also when the budget is full. It must not take more memory than its size.
        _data.Write(data, followingMax: _window);
        ChargeData();
    }

    private void DropData()
    {
        _data.Clear();
        _dataCharged = 0;
    }

    /// <summary>The first piece counts as a part of the stream.</summary>
    private void ChargeData()
    {
        long bytes = _isPrepaid ? 0 : Math.Max(0, _data.Capacity - PooledPieces.PieceBytesMin);
        Account.Charge(bytes - _dataCharged);
        _dataCharged = bytes;
    }
}
