using System.Diagnostics.CodeAnalysis;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Http2;

/// <summary>
/// One request and its answer. The object serves one request after another: it is free again when the stream is gone and its handler has released
/// it. The connection's lock guards it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of a token holds nothing that the collector could not take; others may still fire it.")]
internal sealed partial class Http2Stream(Http2Connection connection, Lock sync) : ICallOwner
{
    /// <summary>The memory of a request that is not answered at once, without its data; and of one whose data is still coming.</summary>
    private const int UnaryBytes = 2 * 1024;

    private const int StreamingBytes = 6 * 1024;

    private CancellationTokenSource? _cancellation;
    private bool _isCanceled;
    private bool _isReleased;

    public Http2Connection Connection => connection;

    public int Id { get; private set; }

    public RequestHead Head { get; private set; } = null!;

    /// <summary>What the request is charged to. It ends when the object is free again.</summary>
    public CallAccount Account { get; private set; } = null!;

    /// <summary>The application's state, which is kept from one request to the next.</summary>
    public object? State { get; set; }

    /// <summary>True if the request has been started.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>True if the caller has gone or the answer is complete.</summary>
    public bool IsGone { get; private set; }

    /// <summary>Whether the request was given up: by its caller, with its connection, or by <see cref="Cut"/>.</summary>
    public bool IsAbandoned { get; private set; }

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

    /// <summary>A request begins. Holds the lock.</summary>
    public void Open(int id, RequestHead head, bool hasAllData, long? bodyBytes, long now)
    {
        Id = id;
        Head = head;
        Account = connection.Account.Open(this, head.Token, now);
        WindowOffset = 0;
        HasAllData = hasAllData;
        _bodyBytesLeft = bodyBytes;
        _window = WindowBytes;
        _credit = 0;
        _sent = default;
        (HasBegun, HasHeaders, IsGone, IsAbandoned, _isReleased, _isCanceled, _isPrepaid) = (false, false, false, false, false, false, false);
    }

    /// <summary>Hands the request to the application. Only for the thread that reads the connection, which alone opens the object again.</summary>
    public void Begin(IHttp2Application application)
    {
        HasBegun = true;
        int bytes = (HasAllData ? UnaryBytes : StreamingBytes) + Head.Bytes;
        if (IsAbandoned)
            Release();
        else
            application.Begin(this);
        _lent = default;
        if (IsGone && _isReleased)
            return;
        // Under the lock, because another thread may be ending the account.
        lock (sync)
            Account.Charge(bytes);
    }

    /// <summary>The caller has gone: drops what waits to be sent, and wakes readers and writers on the thread pool.</summary>
    public void Abandon()
    {
        lock (sync)
        {
            if (IsGone)
                return;
            IsAbandoned = true;
            // An answer that was complete but not sent has not reached its caller either.
            Account.Failure ??= Refusals.Canceled;
            _isCanceled = _cancellation is not null;
            (TaskCompletionSource<int>? producer, TaskCompletionSource? writer) = (Producer, _writer);
            (Producer, _writer) = (null, null);
            Http2Stream? reader = TakeWaiter() ? this : null;
            if (_cancellation is not null || producer is not null || writer is not null || reader is not null)
                connection.Account.Backlog.Add(new Wakeup(_cancellation, reader, producer, writer));
            End();
        }
    }

    /// <summary>Ends the request at once: with a status if it can have one, and otherwise with a reset.</summary>
    public void Cut(CallAccount call, EtcdError reason)
    {
        lock (sync)
        {
            if (call != Account || IsGone)
                return;
            call.Failure = reason;
            (ResponseField[]? fields, Http2Error reset) = connection.Requests.Application.EndOf(this, reason.After(call.Effect));
            connection.Responses.Cut(this, fields, reset);
            Abandon();
        }
    }

    /// <summary>Nothing is sent on this stream any more. Holds the lock.</summary>
    public void End()
    {
        IsGone = true;
        DropAnswer();
        Recycle();
    }

    /// <summary>Called when the request was answered or given up. The caller of this method must not use the stream afterwards.</summary>
    public void Release()
    {
        lock (sync)
        {
            _isReleased = true;
            connection.Streams.Released();
            connection.Writer.CheckRelieved();
            Recycle();
        }
    }

    /// <summary>Makes the object available for the next request when it is not used any more.</summary>
    private void Recycle()
    {
        if (!IsGone || !_isReleased)
            return;
        DropData();
        Account.End();
        Account.Key = null;
        Head = null!;
        if (_isCanceled || _cancellation?.TryReset() == false)
            _cancellation = null;
        connection.Streams.Recycle(this);
    }

    /// <summary>Ends the waits of an abandoned request. Handlers end with exceptions, which are slow, so this must not run on the connection's thread.</summary>
    private sealed class Wakeup(CancellationTokenSource? cancellation, Http2Stream? reader, TaskCompletionSource<int>? producer, TaskCompletionSource? writer) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            cancellation?.Cancel();
            reader?.Wake(mayRunHere: false);
            producer?.TrySetResult(0);
            writer?.TrySetResult();
        }
    }
}
