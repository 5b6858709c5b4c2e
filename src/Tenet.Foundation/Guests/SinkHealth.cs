namespace Tenet.Foundation.Guests;

/// <summary>How the writes to one place of a <see cref="Guests.Sink"/> fare. Any thread.</summary>
/// <param name="sink">The kind.</param>
/// <param name="place">Tells the outputs of one kind apart; empty if there is only one.</param>
internal sealed class SinkHealth(Sink sink, string place = "")
{
    private const long NotWriting = long.MaxValue;

    /// <summary>A quiet member may not write again for hours, and so would not learn that the sink is mended.</summary>
    private const long FailureKeptMilliseconds = 60_000;

    private long _writingSince = NotWriting;
    private long _dropped;
    private volatile Failure? _failure;

    public Sink Sink => sink;

    public string Place => place;

    /// <summary>False for the listeners of a process. One that throws may have heard another member, so that is only counted.</summary>
    public bool ShowsFailures { get; init; } = true;

    /// <summary>The number of items so far that found the queue full, or whose write failed.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>True if the last write has failed.</summary>
    public bool HasFailed => _failure is not null;

    public bool Hangs => Environment.TickCount64 - Volatile.Read(ref _writingSince) > sink.Patience.TotalMilliseconds;

    /// <summary>Why nothing gets through; null if the sink works.</summary>
    public string? Trouble
    {
        get
        {
            if (Hangs)
                return "a write does not end";
            return ShowsFailures && _failure is { } failure && Environment.TickCount64 - failure.At < FailureKeptMilliseconds ? failure.Cause : null;
        }
    }

    public void BeginWrite() => Volatile.Write(ref _writingSince, Environment.TickCount64);

    /// <param name="problem">Null if the write has succeeded.</param>
    public void EndWrite(string? problem)
    {
        Volatile.Write(ref _writingSince, NotWriting);
        _failure = problem is null ? null : new Failure(problem, Environment.TickCount64);
    }

    public void Drop(long count) => Interlocked.Add(ref _dropped, count);

    private sealed record Failure(string Cause, long At);
}
