using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Tenet.HostProgram;

/// <summary>The host's logger, listeners, pool and heap, and what can go wrong with them.</summary>
internal sealed class Troubles : ILoggerProvider, ILogger
{
    private const int PieceBytes = 64 << 10;

    private readonly MeterListener _meters = new();
    private readonly ActivityListener _activities = new();
    private readonly List<byte[]> _cache = [];
    private volatile string _current = "";
    private int _strikes;

    public Troubles()
    {
        _meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == "Tenet")
                listener.EnableMeasurementEvents(instrument);
        };
        _meters.SetMeasurementEventCallback<double>((_, _, _, _) => Strike("meters"));
        _meters.Start();
        _activities.ShouldListenTo = static source => source.Name is "Tenet.Rpc" or "Tenet.Member";
        _activities.Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded;
        _activities.ActivityStarted = _activities.ActivityStopped = _ => Strike("traces");
        ActivitySource.AddActivityListener(_activities);
    }

    /// <summary>Takes whatever the member frees until it runs out of memory, and keeps that for five seconds at most.</summary>
    /// <returns>True if the member has run out of memory.</returns>
    public static bool ExhaustHeap(Task until)
    {
        List<byte[]> pieces = new(1024);
        int own = Environment.CurrentManagedThreadId;
        bool hasStruck = false;
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
        {
            if (thrown.Exception is OutOfMemoryException && Environment.CurrentManagedThreadId != own)
                hasStruck = true;
        };
        for (int round = 0; round < 30 && !hasStruck; round++)
        {
            TakeFreeHeap(pieces);
            Thread.Sleep(300);
        }

        until.Wait(TimeSpan.FromSeconds(5));
        pieces.Clear();
        return hasStruck;
    }

    public string Begin(string trouble)
    {
        (_strikes, _current) = (0, trouble);
        for (int i = 0; trouble == "pool-blocks" && i < 400; i++)
            ThreadPool.QueueUserWorkItem(_ => Strike("pool"));
        for (; trouble == "heap-used" && _cache.Count < (160 << 20) / PieceBytes; _strikes++)
            _cache.Add(new byte[PieceBytes]);
        return trouble;
    }

    /// <returns>True if the trouble has struck.</returns>
    public bool End()
    {
        _current = "";
        _cache.Clear();
        return _strikes > 0;
    }

    public ILogger CreateLogger(string categoryName) => categoryName.StartsWith("Tenet", StringComparison.Ordinal) ? this : NullLogger.Instance;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel)
    {
        Strike("logger");
        return true;
    }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        Strike("logger");
        Console.Error.WriteLine($"{DateTime.UtcNow:mm:ss.fff} {formatter(state, exception)} {exception?.StackTrace}");
    }

    public void Dispose()
    {
        _meters.Dispose();
        _activities.Dispose();
    }

    /// <summary>It leaves space for small objects, without which the runtime itself can abort.</summary>
    private static void TakeFreeHeap(List<byte[]> pieces)
    {
        const int SparePieces = 2;
        try
        {
            while (true)
                pieces.Add(new byte[1_000_000]);
        }
        catch (OutOfMemoryException)
        {
            pieces.RemoveRange(pieces.Count - SparePieces, SparePieces);
        }
    }

    private void Strike(string part)
    {
        string trouble = _current;
        if (!trouble.StartsWith(part, StringComparison.Ordinal))
            return;
        Interlocked.Increment(ref _strikes);
        if (trouble.Contains("throw", StringComparison.Ordinal))
            throw new IOException(trouble);
        while (ReferenceEquals(_current, trouble))
            Thread.Sleep(50);
    }
}
