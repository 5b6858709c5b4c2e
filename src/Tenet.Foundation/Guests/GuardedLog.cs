using Tenet.Foundation.Logging;

namespace Tenet.Foundation.Guests;

/// <summary>The host's log, behind a queue. Lines that it does not take are counted, and reported with the next line that it takes.</summary>
internal sealed class GuardedLog : IQueuedLog
{
    private const int ExceptionBytes = 2048;

    /// <summary>The host can change its level at any time.</summary>
    private const long LevelValidMilliseconds = 1000;

    private readonly LogCalls _calls;
    private Lazy<ILog> _target = new(NoLog.Instance);
    private volatile LogLevel _least = LogLevel.Info;
    private long _levelDueAt = long.MaxValue;

    public GuardedLog() => _calls = new LogCalls(this) { IsHeld = true };

    public IEnumerable<SinkHealth> Outputs => [_calls.Health];

    /// <summary>Guards a log, unless it needs no guard.</summary>
    public static ILog Around(ILog log)
    {
        if (log is NoLog or IQueuedLog)
            return log;
        GuardedLog guarded = new();
        guarded.Open(() => log);
        return guarded;
    }

    /// <summary>Passes on the lines so far, and all later ones. To create the log is the host's code too, and is tried again if it throws.</summary>
    public void Open(Func<ILog> create)
    {
        _target = new Lazy<ILog>(create, LazyThreadSafetyMode.PublicationOnly);
        _calls.Post(ReadLevel, bytes: 0);
        _calls.IsHeld = false;
    }

    public Task FlushAsync() => _calls.FlushAsync();

    public bool IsEnabled(LogLevel level)
    {
        long dueAt = Volatile.Read(ref _levelDueAt);
        if (Environment.TickCount64 >= dueAt && Interlocked.CompareExchange(ref _levelDueAt, long.MaxValue, dueAt) == dueAt)
            _calls.Post(ReadLevel, bytes: 0);
        return level >= _least;
    }

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        // Debug lines can come with each call, and would push the others out of the queue.
        if (level == LogLevel.Debug && !IsEnabled(level))
            return;
        bool isEnd = level >= LogLevel.Panic;
        if (isEnd)
            _calls.DropBacklog();
        LogField[] kept = fields.ToArray();
        _calls.Post(() => _target.Value.Write(level, logger, message, kept), isEnd ? 0 : BytesOf(message) + kept.Sum(static field => BytesOf(field.Value)));
    }

    private static long BytesOf(object? value) => value switch
    {
        string text => HostCalls.ItemBytes + 2L * text.Length,
        IEnumerable<string> texts => texts.Sum(BytesOf),
        Exception => ExceptionBytes,
        _ => HostCalls.ItemBytes,
    };

    private void ReadLevel()
    {
        try
        {
            _least = Enum.GetValues<LogLevel>().FirstOrDefault(_target.Value.IsEnabled, LogLevel.Fatal);
        }
        catch (Exception)
        {
            // The last level stays, and no line is lost.
        }

        Volatile.Write(ref _levelDueAt, Environment.TickCount64 + LevelValidMilliseconds);
    }

    private sealed class LogCalls(GuardedLog log) : HostCalls(new SinkHealth(Sink.Log))
    {
        protected override void WriteGap(long dropped) => log._target.Value.Warn("log lines were lost, because the host's logger threw or was too slow", new LogField("lines", dropped));
    }
}
