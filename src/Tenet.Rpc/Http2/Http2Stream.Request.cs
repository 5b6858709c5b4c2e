using System.Buffers;
using System.Threading.Tasks.Sources;

namespace Tenet.Rpc.Http2;

/// <summary>The request's data. One reader at a time.</summary>
internal sealed partial class Http2Stream : IValueTaskSource
{
    /// <summary>The number of bytes that a caller may send before they are read: the default of HTTP/2.</summary>
    private const int WindowBytes = ushort.MaxValue;

    private ManualResetValueTaskSourceCore<bool> _more;
    private CancellationTokenRegistration _registration;
    private ArraySegment<byte> _lent;
    private readonly PooledPieces _data = new();
    private int _window;
    private int _credit;
    private bool _isAwaited;

    /// <summary>True if all data of the request has arrived.</summary>
    public bool HasAllData { get; private set; }

    /// <summary>True if the request has been started.</summary>
    public bool HasBegun { get; set; }

    /// <summary>True if the reader may continue on the thread that receives the data. It must not take long then.</summary>
    public bool ContinuesAtOnce { get; set; }

    /// <summary>The extra window, in bytes, that the request is waiting for.</summary>
    public int Asked { get; set; }

    /// <summary>The extra window, in bytes, that it has been granted.</summary>
    public int Promised { get; set; }

    /// <summary>Hands the request to the application. Only for the thread that reads the connection.</summary>
    public void Begin(IHttp2Application application)
    {
        application.Begin(this);
        _lent = default;
    }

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
    public void Wake()
    {
        _more.RunContinuationsAsynchronously = !ContinuesAtOnce || connection.IsLate;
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
            connection.Buffered(-count);
            if (Promised > 0)
                connection.Fulfil(this);
            if (_credit > WindowBytes / 2 && !HasAllData && !IsGone)
                Widen(_credit);
        }
    }

    /// <summary>Completes when more data has arrived than the reader has seen, or when no more will arrive.</summary>
    /// <param name="seen">How much was seen.</param>
    /// <param name="wanted">How much is needed at once, if that is known.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public ValueTask MoreAsync(long seen, long wanted, CancellationToken cancellation)
    {
        lock (sync)
        {
            if (IsGone || HasAllData || _data.Length > seen)
                return ValueTask.CompletedTask;
            long missing = wanted - _data.Length - _window;
            if (missing > 0 && Asked == 0)
                connection.Ask(this, (int)missing);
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
    public void Widen(int more)
    {
        _window += more;
        _credit = Math.Max(0, _credit - more);
        connection.WidenForCaller(Id, more);
    }

    private void Append(ReadOnlySpan<byte> data)
    {
        connection.Buffered(data.Length);
        _data.Write(data);
    }

    private void DropData()
    {
        connection.Buffered((int)-_data.Length);
        _data.Clear();
    }
}
