using System.Buffers;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Server.Errors;

namespace Tenet.Server.Features.Audit;

/// <summary>
/// The queue of the audit log, and the one thread that waits for its output. While the output fails or stalls, lines wait and are written later, each
/// once. Those that find the queue full are counted, and a line in their place says how many they were.
/// </summary>
/// <remarks>
/// A call runs only when the output has the line that announces it, so no crash and no full disk can hide it. Its answer waits for the line with the
/// outcome, unless the log <see cref="IsBlocked"/>: the call has run by then, and a refusal would be untrue.
/// </remarks>
internal sealed class AuditLog : IDisposable
{
    /// <summary>The outcome in the line that announces a call.</summary>
    public const string Pending = "pending";

    /// <summary>The outcome of a call whose caller lacks the right to it.</summary>
    public const string Denied = "denied";

    /// <summary>The outcome of what was refused for another reason, and has changed nothing.</summary>
    public const string Failed = "failed";

    /// <summary>The outcome of a change that may have been applied.</summary>
    public const string Unknown = "unknown";

    /// <summary>The version of the lines (docs/reference/audit-log.md, fields).</summary>
    private const int FormatVersion = 1;

    private const long Never = long.MaxValue;

    /// <summary>After a write, lines that nobody waits for gather for so long. A wake-up for each line would cost more CPU time than the line.</summary>
    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan RetryTime = TimeSpan.FromMilliseconds(250);

    /// <summary>A monitor, because the thread waits on it. No I/O happens under it.</summary>
    private readonly object _lock = new();
    private readonly string _member;
    private readonly ILog _log;
    private readonly Scheduler _scheduler;
    private readonly Thread? _thread;
    private ArrayBufferWriter<byte> _queue = new();
    private TaskCompletionSource<bool>? _queueWritten;
    private TaskCompletionSource<bool>? _batchWritten;
    private (long Lines, DateTimeOffset Since) _gap;
    private long _queuedLines;
    private long _lost;
    private long _unwritten;
    private long _queueSince = Never;
    private long _batchSince = Never;
    private bool _isIdle;
    private bool _isClosed;
    private volatile bool _isFailing;

    public AuditLog(AuditOptions options, string member, ILog log, Scheduler? scheduler = null)
    {
        _scheduler = scheduler ?? Scheduler.Default;
        _member = member;
        Options = options.Opened();
        _log = log;
        Mark("start");
        _thread = _scheduler.HasThreads ? Guard.Start(Sink.Audit.Thread, Run, Fail) : null;
    }

    public AuditOptions Options { get; }

    /// <summary>True while the output fails, or a line has waited for it longer than a call may.</summary>
    public bool IsBlocked =>
        _isFailing
        || (Math.Min(Volatile.Read(ref _queueSince), Volatile.Read(ref _batchSince)) is not Never and var since && _scheduler.Clock.GetElapsedTime(since) >= Options.WaitMax);

    public long LostLines => Volatile.Read(ref _lost);

    private bool IsUrgent => _isClosed || _queueWritten is not null || _queue.WrittenCount > Options.QueueBytes / 16;

    /// <summary>Adds the metrics of an audit log; without one they stay 0.</summary>
    public static void Register(MetricRegistry metrics, AuditLog? audit)
    {
        metrics.Counter("tenet_audit_lost_lines_total", "Lines of the audit log that were dropped because its queue was full.", () => audit?.LostLines ?? 0);
        metrics.Gauge("tenet_audit_blocked", "1 while writes to the audit log fail or stall.", () => audit is { IsBlocked: true } ? 1 : 0);
    }

    /// <summary>True if the error is known to mean that nothing has changed.</summary>
    public static bool ChangesNothing(EtcdError failure) =>
        failure.Code is StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.AlreadyExists or StatusCode.FailedPrecondition or StatusCode.OutOfRange
        || failure == EtcdErrors.TooManyRequests || failure == LimitErrors.NotAudited || failure == MemberErrors.ProposalDropped || failure == MemberErrors.LearnerIsUnavailable;

    /// <summary>Begins a line with the fields that all requests have.</summary>
    public AuditLine Begin(string method, string address, string? certificate, string? user, string outcome)
    {
        AuditLine line = Begin();
        if (user is not null)
            line.Text("user"u8, user);
        if (certificate is not null)
            line.Text("certificate"u8, certificate);
        line.Json.WriteString("address"u8, address);
        line.Text("method"u8, method);
        line.Json.WriteString("outcome"u8, outcome);
        return line;
    }

    /// <summary>Records a refusal that comes before any call: of a certificate, an origin or a page.</summary>
    public void Deny(string method, string address, string? certificate, string reason)
    {
        AuditLine line = Begin(method, address, certificate, user: null, Denied);
        line.Text("error"u8, reason);
        Write(line.End(), isRefusal: true);
    }

    /// <summary>Records how an action has ended. It never waits.</summary>
    public void Record(AuditedAction action, EtcdError? failure = null)
    {
        if (failure is null)
            Write(LineOf(action, "ok", error: null), isRefusal: false);
        else
            Record(action, ChangesNothing(failure) ? Failed : Unknown, failure.Message);
    }

    /// <summary>Records an action that has not succeeded. Strangers can cause such lines, so all count as refusals.</summary>
    public void Record(AuditedAction action, string outcome, string error) => Write(LineOf(action, outcome, error), isRefusal: true);

    /// <summary>Completes when the line that announces the action has been written.</summary>
    /// <returns>The refusal if it cannot be written; null if the action may run.</returns>
    public async Task<EtcdError?> RecordBeforeAsync(AuditedAction action) =>
        await TryAnnounceAsync(() => LineOf(action, Pending, error: null)) ? null : LimitErrors.NotAudited;

    /// <summary>Completes when the answer of an action that has succeeded may leave.</summary>
    public async Task RecordAnswerAsync(AuditedAction action) => await WriteAsync(() => LineOf(action, "ok", error: null));

    /// <summary>Queues a line, or counts it as lost. It never waits.</summary>
    /// <param name="line">With its line end.</param>
    /// <param name="isRefusal">Refusals get half of the queue, so that strangers cannot crowd out the lines of users.</param>
    public void Write(ReadOnlySpan<byte> line, bool isRefusal)
    {
        lock (_lock)
        {
            if (TryQueueNeedsLock(line, isRefusal ? Options.QueueBytes / 2 : Options.QueueBytes))
                return;
            _gap = (_gap.Lines + 1, _gap.Lines == 0 ? DateTimeOffset.UtcNow : _gap.Since);
            _lost++;
        }
    }

    /// <summary>Like <see cref="WriteAsync"/>, for a call that must not run if the result is false.</summary>
    public ValueTask<bool> TryAnnounceAsync(Func<ReadOnlySpan<byte>> line) => IsBlocked ? new(false) : WriteAsync(line);

    /// <summary>Queues a line as soon as there is room, and waits until the output has it.</summary>
    /// <param name="line">Makes the line for each try, so that a call which waits for room holds no copy of it.</param>
    /// <returns>False if the log is blocked. The line is then written later, or counted as lost.</returns>
    public async ValueTask<bool> WriteAsync(Func<ReadOnlySpan<byte>> line)
    {
        while (!TryQueue(line()))
        {
            if (!await WaitForOutputAsync())
            {
                Write(line(), isRefusal: false);
                return false;
            }
        }

        return await WaitForOutputAsync();
    }

    /// <summary>Writes what waits, and a last line. A log that lacks this line before the next start may have lost its end.</summary>
    public void Dispose()
    {
        long dropped;
        lock (_lock)
        {
            if (_isClosed)
                return;
            dropped = _gap.Lines;
            MarkGapNeedsLock();
            Mark("stop");
            _isClosed = true;
            Monitor.Pulse(_lock);
        }

        if (_thread?.Join(Options.WaitMax) == false)
            _log.Warn("the audit log cannot be written, so its last lines are lost", new LogField("lines", Volatile.Read(ref _unwritten) + dropped));
        Options.Close?.Invoke();
    }

    /// <summary>A quarter of the queue is left for lines that cannot wait for room.</summary>
    private bool TryQueue(ReadOnlySpan<byte> line)
    {
        lock (_lock)
            return TryQueueNeedsLock(line, _queuedLines == 0 ? long.MaxValue : Options.QueueBytes / 4 * 3);
    }

    private ValueTask<bool> WaitForOutputAsync()
    {
        lock (_lock)
        {
            bool isBlocked = IsBlocked || _isClosed;
            if (isBlocked || (_queueSince, _batchSince) is (Never, Never))
                return new(!isBlocked);
            ref TaskCompletionSource<bool>? written = ref _queuedLines > 0 ? ref _queueWritten : ref _batchWritten;
            written ??= new(_scheduler.HasThreads ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
            Monitor.Pulse(_lock);
            return WaitAsync(written.Task);
        }
    }

    private async ValueTask<bool> WaitAsync(Task<bool> written)
    {
        await ((Task)written.WaitAsync(Options.WaitMax, _scheduler.Clock)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return written.IsCompleted && await written;
    }

    private bool TryQueueNeedsLock(ReadOnlySpan<byte> line, long bytesMax)
    {
        if (_isClosed || (long)_queue.WrittenCount + line.Length > bytesMax)
            return false;
        _queue.Write(line);
        if (_queuedLines++ == 0)
            _queueSince = _scheduler.Clock.GetTimestamp();
        Interlocked.Increment(ref _unwritten);

        // A simulation has no thread that could wait for lines. There, the first line of a batch starts the writer.
        if (!_scheduler.HasThreads && _queuedLines == 1)
            _scheduler.Start(Sink.Audit.Thread, Run);
        if (_isIdle || IsUrgent)
            Monitor.Pulse(_lock);
        return true;
    }

    private AuditLine Begin()
    {
        AuditLine line = AuditLine.Begin(DateTimeOffset.UtcNow);
        line.Text("member"u8, _member);
        return line;
    }

    private ReadOnlySpan<byte> LineOf(AuditedAction action, string outcome, string? error)
    {
        AuditLine line = Begin(action.Method, action.Address, certificate: null, user: null, outcome);
        line.Json.WriteString("class"u8, "admin"u8);
        if (error is not null)
            line.Text("error"u8, error);
        action.Write(line);
        return line.End();
    }

    private void Mark(string name)
    {
        AuditLine line = Begin();
        line.Json.WriteString("event"u8, name);
        line.Json.WriteNumber("format"u8, FormatVersion);
        if (_gap.Lines > 0)
        {
            line.Json.WriteNumber("lines"u8, _gap.Lines);
            line.Time("since"u8, _gap.Since);
        }

        lock (_lock)
            TryQueueNeedsLock(line.End(), long.MaxValue);
    }

    private void MarkGapNeedsLock()
    {
        if (_gap.Lines > 0)
            Mark("lost");
        _gap = default;
    }

    private void Run()
    {
        for (ArrayBufferWriter<byte> batch = new(); Take(ref batch, out long lines);)
        {
            for (ReadOnlySpan<byte> rest = batch.WrittenSpan; !TryOutput(ref rest); Thread.Sleep(RetryTime))
                Release(isWritten: false);
            Interlocked.Add(ref _unwritten, -lines);
            Release(isWritten: true);

            // Buffers that grew while the output was blocked are given back.
            batch = batch.Capacity > Options.QueueBytes / 4 ? new() : batch;
            batch.ResetWrittenCount();
        }
    }

    /// <summary>Lets the calls go on that wait for the batch. If it has failed, those behind it wait in vain too.</summary>
    private void Release(bool isWritten)
    {
        TaskCompletionSource<bool>? batch, queue = null;
        lock (_lock)
        {
            (batch, _batchWritten) = (_batchWritten, null);
            if (isWritten)
                _batchSince = Never;
            else
                (queue, _queueWritten) = (_queueWritten, null);
        }

        batch?.TrySetResult(isWritten);
        queue?.TrySetResult(false);
    }

    /// <summary>The log stays blocked, so its alert fires and calls are refused.</summary>
    private void Fail(Exception failure)
    {
        _isFailing = true;
        _log.Error("the audit log has failed for good; restart the member", new LogField("error", failure));
    }

    /// <summary>Waits for lines, and swaps the queue for the empty batch. False when the log is closed and all is written.</summary>
    private bool Take(ref ArrayBufferWriter<byte> batch, out long lines)
    {
        long lost;
        lock (_lock)
        {
            if (!IsUrgent && _scheduler.HasThreads)
                Monitor.Wait(_lock, GatherTime);
            for (_isIdle = true; _queuedLines == 0 && _gap.Lines == 0 && !_isClosed && _scheduler.HasThreads;)
                Monitor.Wait(_lock);
            _isIdle = false;
            lost = _gap.Lines;
            MarkGapNeedsLock();
            (batch, _queue) = (_queue, batch);
            (lines, _batchWritten, _batchSince) = (_queuedLines, _queueWritten, _queueSince);
            (_queuedLines, _queueWritten, _queueSince) = (0, null, Never);
        }

        if (lost > 0)
            _log.Warn("lines of the audit log were lost, because its output was too slow or failed", new LogField("lines", lost));
        return lines > 0;
    }

    /// <summary>Writes in pieces, so that a nearly full disk takes what it can, and a file ends near its limit.</summary>
    private bool TryOutput(ref ReadOnlySpan<byte> rest)
    {
        const int PieceBytes = 256 * 1024;
        try
        {
            while (!rest.IsEmpty)
            {
                int length = rest.Length <= PieceBytes ? rest.Length : PieceBytes + rest[PieceBytes..].IndexOf((byte)'\n') + 1;
                Options.Output(rest[..length]);
                rest = rest[length..];
            }

            if (_isFailing)
                _log.Info("the audit log can be written again");
            _isFailing = false;
        }
        catch (Exception failure) when (Guard.Catches(failure))
        {
            if (!_isFailing)
                _log.Error("failed to write the audit log; calls that need a line are refused", new LogField("error", failure.Message));
            _isFailing = true;
        }

        return !_isFailing;
    }
}
