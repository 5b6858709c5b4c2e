using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;
using Tenet.Rpc.Http2;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Calls;

/// <summary>
/// One call on one HTTP/2 stream, from its headers to its trailers. It is reused for one call after another, together with the stream object.
/// </summary>
internal sealed partial class GrpcCall : CallContext, IThreadPoolWorkItem
{
    /// <summary>Stands for any path that is not in the method table, where calls are counted.</summary>
    private const string UnknownMethod = "(unknown)";

    private const string RangeMethod = "/etcdserverpb.KV/Range";

    private static readonly ResponseField[] s_succeeded = [ResponseField.StatusOk, ResponseField.NoMessage];

    private readonly CallServices _services;
    private readonly Http2Stream _stream;
    private readonly Action _end;

    private CallHead _head = null!;
    private ValueTaskAwaiter _running;
    private CancellationTokenRegistration _stopping;
    private CancellationToken _token;
    private bool _hasToken;
    private bool _started;
    private bool _endless;
    private bool _traced;
    private long _begun;
    private EtcdError? _failure;
    private DateTime? _answeredAt;

    public GrpcCall(Http2Stream stream, CallServices services)
    {
        _services = services;
        _stream = stream;
        _end = EndAfterWait;
    }

    public override string Method => _head.Handler?.Path ?? _head.Path;

    public override bool OnlySendsAnswer => true;

    public override string Peer => _stream.Connection.Account.Peer;

    public override string? CommonName => _stream.Connection.Features.Get<TlsSession>()?.CommonName;

    public override CancellationToken Cancellation => _hasToken ? _token : MakeToken();

    internal override CallAccount Account => _stream.Account;

    /// <summary>
    /// Fires when the call's deadline passes, if it has one. Otherwise a read needs no token, because it ends by itself when the caller disconnects.
    /// </summary>
    public CancellationToken Deadline => _head.Timeout is null ? CancellationToken.None : Cancellation;

    /// <summary>True to let the handler continue on the thread that receives the next request.</summary>
    public bool GoesOnAtOnce
    {
        set => _stream.ContinuesAtOnce = value;
    }

    public override string? RequestHeader(string name) => _head.Fields.Find(name);

    /// <summary>Runs the call from beginning to end. Neither a caller nor a handler can make it throw.</summary>
    public void Begin()
    {
        _head = CallHead.Of(_stream.Head, _services);
        _begun = Stopwatch.GetTimestamp();
        Account.Method = _head.Handler?.Path ?? UnknownMethod;
        Account.IsEndless = _head.Handler is StreamHandler or { Endless: true };
        // No stream writes: each reads, or renews leases.
        Account.IsRepeatable = _head.Handler is StreamHandler or { Path: RangeMethod };
        if (!Account.Budget.Admits(Account))
        {
            Account.Shed(Account.Connection.Ledger.ShedReason);
            End();
        }
        else if (Account.Connection.Slot?.Allows(Account.Method) == false)
        {
            // GOAWAY makes the client dial again, with backoff, and use its other members meanwhile.
            _stream.Connection.Shutdown.Begin();
            Fail(Account.Connection.FullReason);
            End();
        }
        else if (_head.Handler is { } handler && (!handler.IsQuick || _stream.Connection.Requests.IsLate(_begun)))
        {
            _stream.KeepData();
            Account.Connection.Backlog.Add(this);
        }
        else
        {
            Run(_begun);
        }
    }

    void IThreadPoolWorkItem.Execute() => Run(Stopwatch.GetTimestamp());

    /// <summary>The trailers for an error.</summary>
    public static ResponseField[] StatusOf(EtcdError error) => [new("grpc-status", StatusNumbers[(int)error.Code]), new("grpc-message", StatusText.Encode(error.Message))];

    /// <summary>Cancels a stream whose next request could not be read, so that the writing part of the handler does not wait forever.</summary>
    public Task EndUnreadableAsync() => _hasToken ? _stream.Cancellation.CancelAsync() : Task.CompletedTask;

    /// <summary>Ends the call with a status other than OK: in the trailers, or as a trailers-only response if no message was sent.</summary>
    public void Fail(EtcdError error)
    {
        _failure = error;
        if (_isInMessage)
        {
            // The rest of the message will not come, so what waits of it is useless.
            _stream.Cut(Account, error);
            return;
        }

        Account.Failure = error;
        ResponseField[] status = StatusOf(error);
        if (_started)
            _stream.Connection.Responses.Send(_stream, fields: null, [], status);
        else if (_head.HttpStatus == 200)
            _stream.Connection.Responses.SendFields(_stream, [.. _head.Answer, .. status], isOk: true, isLast: true);
        else
            _stream.Connection.Responses.SendFields(_stream, [ResponseField.HttpStatus(_head.HttpStatus), .. _head.Answer, .. status], isOk: false, isLast: true);
    }

    /// <summary>Ends the call with OK.</summary>
    public void Succeed() => _stream.Connection.Responses.Send(_stream, TakeAnswer(), [], s_succeeded);

    /// <summary>Turns what a handler threw into a status.</summary>
    public EtcdError Judge(Exception failure) => CauseOf(failure).After(Account.Effect);

    private EtcdError CauseOf(Exception failure)
    {
        if (Account.ShedReason is { } shed && failure is RefusalException or OperationCanceledException or IOException)
            return shed;
        switch (failure)
        {
            case CallRefusedException refused:
                return refused.Error;
            case RefusalException or OperationCanceledException or IOException when _hasToken && _token.IsCancellationRequested:
                return WhyCanceled();
            case RefusalException refusal:
                return refusal.Error;
            case OperationCanceledException:
            case IOException when _stream.IsAbandoned:
                return Refusals.Canceled;
            case OutOfMemoryException:
                return Refusals.NoMemory;
            default:
                _services.Log.Error("a call failed", new LogField("method", Method), new LogField("error", failure));
                return Refusals.HandlerFailed;
        }
    }

    private static readonly string[] StatusNumbers = [.. Enumerable.Range(0, 17).Select(number => number.ToString(System.Globalization.CultureInfo.InvariantCulture))];

    // The deadline's timer may fire slightly early, so the clock is not checked: if no other reason applies, it was the deadline.
    private EtcdError WhyCanceled() => CallEnd.Why(
        gone: _stream.IsAbandoned,
        unreadable: ReadRefusal,
        stopping: _endless && _services.Stopping.IsCancellationRequested,
        overdue: _head.Timeout is not null);

    [SuppressMessage("Reliability", "CA2012", Justification = "Its result is taken once, when it has completed: an async method here would cost each call an object.")]
    private void Run(long startedAt)
    {
        if (_head.Handler is not { } handler)
        {
            Fail(_head.Refusal!);
            End();
            return;
        }

        _endless = handler.Endless;
        if (_endless && _services.Stopping.IsCancellationRequested)
        {
            // Refuse before the handler runs. It could fail with an error that clients treat as final, such as that the other members have stopped already.
            Fail(EtcdErrors.Stopped);
            End();
            return;
        }

        ValueTask running = CallSpans.AreHeard ? RunTracedAsync(handler) : handler.RunAsync(this);
        // The handler may have added a part of this time itself.
        Account.AddWork(Math.Max(0, Stopwatch.GetTimestamp() - startedAt - Account.Work));
        _running = running.GetAwaiter();
        if (_running.IsCompleted)
            EndAfterWait();
        else
            _running.UnsafeOnCompleted(_end);
    }

    private async ValueTask RunTracedAsync(CallHandler handler)
    {
        TraceSpan span = CallSpans.Begin(this);
        _traced = true;
        await handler.RunAsync(this);
        CallSpans.End(span, (int)(_failure?.Code ?? StatusCode.Ok), _failure?.Message, _answeredAt);
    }

    private void EndAfterWait()
    {
        try
        {
            _running.GetResult();
            _running = default;
            End();
        }
        catch (Exception failure) when (Guard.Catches(failure))
        {
            // The call could not even be refused, as when memory has run out. An exception from this continuation would end the process.
            Account.Connection.Ledger.Scheduler.Fail(failure);
        }
    }

    /// <summary>Makes the object ready for the stream's next call.</summary>
    private void End()
    {
        _stopping.Dispose();
        _stopping = default;
        GoesOnAtOnce = false;
        _token = default;
        _hasToken = false;
        _started = false;
        _endless = false;
        _traced = false;
        _failure = null;
        _answeredAt = null;
        ResetMessages();
        _stream.Release();
    }

    /// <summary>Returns the response headers the first time, and null afterwards.</summary>
    private ResponseField[]? TakeAnswer()
    {
        if (_started)
            return null;
        _started = true;
        return _head.Answer;
    }

    private CancellationToken MakeToken()
    {
        CancellationTokenSource source = _stream.Cancellation;
        _token = source.Token;
        _hasToken = true;
        if (_endless)
            _stopping = _services.Stopping.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), source);
        CancelAtDeadline(TimeSpan.Zero);
        return _token;
    }

    /// <summary>Sets the timer of the call's deadline, or moves it.</summary>
    private void CancelAtDeadline(TimeSpan grace)
    {
        // A deadline beyond the range of a timer is ignored.
        if (_head.Timeout is not { TotalDays: < 49 } timeout)
            return;
        TimeSpan left = timeout + grace - Stopwatch.GetElapsedTime(_begun);
        if (left <= TimeSpan.Zero)
            _stream.Cancellation.Cancel();
        else
            _stream.Cancellation.CancelAfter(left);
    }
}
