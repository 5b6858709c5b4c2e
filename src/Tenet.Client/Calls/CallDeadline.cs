using System.Collections.Concurrent;

namespace Tenet.Client.Calls;

/// <summary>
/// Combines the time limit of a call with the caller's token. Instances are reused, so that a call with a limit needs no timer of its own.
/// </summary>
internal sealed class CallDeadline : IDisposable
{
    private const int KeptMax = 1024;

    /// <summary>The system's tick count is up to 16 ms behind.</summary>
    private const int ClockStepMilliseconds = 20;

    private static readonly ConcurrentQueue<CallDeadline> Kept = new();

    private readonly CancellationTokenSource _source;
    private readonly bool _isReusable;
    private CancellationTokenRegistration _registration;
    private long _endsAt;

    private CallDeadline(CancellationTokenSource source, bool isReusable) => (_source, _isReusable) = (source, isReusable);

    public CancellationToken Token => _source.Token;

    public static CallDeadline Rent(TimeSpan timeout, TimeProvider time, CancellationToken caller)
    {
        if (timeout < TimeSpan.Zero)
            timeout = TimeSpan.Zero;

        // Only a source with the system's timer can be reset.
        CallDeadline deadline = time == TimeProvider.System ? Reuse(timeout) : new(new CancellationTokenSource(timeout, time), isReusable: false);
        deadline._endsAt = time.Milliseconds() + (long)timeout.TotalMilliseconds;
        deadline._registration = caller.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), deadline._source);
        return deadline;
    }

    /// <summary>True if the time is up, even if the timer has not fired yet.</summary>
    public bool IsDue(TimeProvider time) => time.Milliseconds() >= _endsAt - ClockStepMilliseconds;

    /// <summary>Returns the instance for use by other calls.</summary>
    public void Dispose()
    {
        // Waits for a cancellation that is running right now, so that it cannot affect the next call.
        _registration.Dispose();
        if (_isReusable && _source.TryReset() && Kept.Count < KeptMax)
            Kept.Enqueue(this);
        else
            _source.Dispose();
    }

    private static CallDeadline Reuse(TimeSpan timeout)
    {
        if (!Kept.TryDequeue(out CallDeadline? deadline))
            deadline = new CallDeadline(new CancellationTokenSource(), isReusable: true);
#pragma warning disable RS0030 // The client's clock is the system's.
        deadline._source.CancelAfter(timeout);
#pragma warning restore RS0030
        return deadline;
    }
}
