using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Observability;

namespace Tenet.Client;

/// <summary>
/// A lease that the client keeps alive. <see cref="Lost"/> is cancelled before the lease can expire on the server, whatever happens to the
/// connection: the time to live counts from the moment when the last answered renewal was sent. (It is measured with the monotonic clock,
/// so a machine that was suspended notices too late. Protect operations that must not happen twice with a revision, such as <see
/// cref="HeldLock.FencingRevision"/>.)
/// </summary>
public sealed class KeptLease : IAsyncDisposable
{
    private const long NothingSent = -1;

    private readonly KeepAliveLoop _loop;
    private readonly Leases _leases;
    private readonly TimeProvider _time;
    private readonly ITimer? _timer;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _lost = new();
    private readonly Lock _lock = new();
    private long _deadline;
    private long _sentAt = NothingSent;
    private int _ended;

    internal KeptLease(long id, TimeSpan timeToLive, long askedAt, KeepAliveLoop loop, Leases leases, TimeProvider time, ILogger log)
    {
        (Id, TimeToLive, _loop, _leases, _time, _log) = (id, timeToLive, loop, leases, time, log);
        Lost = _lost.Token;

        // LeaseAlarms sleeps in real time. Another clock may jump, and only its own timer notices that.
        if (time != TimeProvider.System)
            _timer = time.CreateTimer(static lease => ((KeptLease)lease!).ExpireIfDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Renew(askedAt, timeToLive);
    }

    /// <summary>The lease ID.</summary>
    public long Id { get; }

    /// <summary>The time to live without renewal.</summary>
    public TimeSpan TimeToLive { get; private set; }

    /// <summary>Cancelled when the lease is lost or about to expire, and when it is released.</summary>
    public CancellationToken Lost { get; }

    /// <summary>True if the lease certainly exists at this moment.</summary>
    public bool IsHeld => Volatile.Read(ref _ended) == 0 && _time.Milliseconds() < Interlocked.Read(ref _deadline);

    /// <summary>The time of the next renewal, in <see cref="ClockReading.Milliseconds"/>.</summary>
    internal long NextRenewal { get; private set; }

    /// <summary>Returns the ID, for logs and debuggers.</summary>
    public override string ToString() => $"lease {Id:x}";

    /// <summary>Stops the renewals without revoking the lease. It expires unless another client keeps it alive.</summary>
    public async Task AbandonAsync()
    {
        if (TryEnd())
        {
            await _lost.CancelAsync().ConfigureAwait(false);
            _lost.Dispose();
        }
    }

    /// <summary>Cancels <see cref="Lost"/>, then revokes the lease. If no member can be reached, the lease expires by itself.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Volatile.Read(ref _ended) != 0)
            return;
        await AbandonAsync().ConfigureAwait(false);
        // After that time it has expired by itself.
        using CancellationTokenSource limit = new(TimeToLive, _time);
        try
        {
            await _leases.RevokeAsync(Id, limit.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is CallException or OperationCanceledException)
        {
            _log.LogDebug("lease {Lease} was not revoked: {Reason}", Id.ToString("x", null), failure.Message);
        }
    }

    /// <summary>True if a renewal is due now. It then counts as sent.</summary>
    internal bool TrySend(long now)
    {
        lock (_lock)
        {
            if (_sentAt != NothingSent || now < NextRenewal)
                return false;
            _sentAt = now;
            return true;
        }
    }

    /// <summary>True if a renewal has waited for its answer so long that another stream should be tried.</summary>
    internal bool IsOverdue(long now)
    {
        lock (_lock)
            return _sentAt != NothingSent && now - _sentAt > Third;
    }

    /// <summary>The time at which the loop must check this lease again: for the next renewal, or for the answer to the last one.</summary>
    internal long NextCheck
    {
        get
        {
            lock (_lock)
                return _sentAt == NothingSent ? NextRenewal : _sentAt + Third + 1;
        }
    }

    /// <summary>Discards the state of the old stream: its renewals are not answered on the new one.</summary>
    internal void StreamReopened(long now)
    {
        lock (_lock)
        {
            if (_sentAt != NothingSent)
                (_sentAt, NextRenewal) = (NothingSent, now);
        }
    }

    /// <summary>Processes the answer to the last renewal.</summary>
    internal void Answered(long timeToLiveSeconds)
    {
        if (timeToLiveSeconds <= 0)
        {
            Lose("the server knows it no more");
            return;
        }

        lock (_lock)
        {
            if (_sentAt != NothingSent)
                Renew(_sentAt, TimeSpan.FromSeconds(timeToLiveSeconds));
            _sentAt = NothingSent;
        }
    }

    internal void Lose(string reason)
    {
        if (!TryEnd())
            return;
        ClientTelemetry.LeaseLost();
        // The token is cancelled at once. Its callbacks run on another thread, and their exceptions are ignored.
        _ = _lost.CancelAsync();
        LogLoss(reason);
    }

    /// <summary>True if the deadline has passed. Otherwise the alarm rang too early, and it is set again.</summary>
    internal bool ConfirmAlarm()
    {
        lock (_lock)
        {
            if (_time.Milliseconds() >= _deadline)
                return true;
            SetAlarm();
            return false;
        }
    }

    /// <summary>Ends the lease at its deadline. Runs the callbacks of <see cref="Lost"/> on this thread, because linked tokens are cancelled by them.</summary>
    internal void Expire()
    {
        if (!TryEnd())
            return;
        ClientTelemetry.LeaseLost();
        try
        {
            _lost.Cancel();
        }
        catch (AggregateException)
        {
            // Exceptions of the owner's callbacks are ignored, as above.
        }

        LogLoss("no renewal was answered in time");
    }

    private long Third => (long)TimeToLive.TotalMilliseconds / 3;

    private void LogLoss(string reason) => _log.LogWarning("lease {Lease} is lost: {Reason}", Id.ToString("x", null), reason);

    private void Renew(long sentAt, TimeSpan timeToLive)
    {
        TimeToLive = timeToLive;
        // Leaves time for a late alarm, and for the owner to stop its work.
        long margin = Math.Min((long)timeToLive.TotalMilliseconds / 10, 1000);
        long deadline = sentAt + (long)timeToLive.TotalMilliseconds - margin;
        Interlocked.Exchange(ref _deadline, deadline);
        SetAlarm();
        NextRenewal = sentAt + Third;
    }

    private void SetAlarm()
    {
        // An answer may arrive while the lease is released: then no alarm is set any more.
        if (Volatile.Read(ref _ended) != 0)
            return;

        // At least 1 ms, so that no timer fires under the lock. Timers accept no more than 49 days; an alarm that is early is set again.
        long left = Math.Clamp(_deadline - _time.Milliseconds(), 1, int.MaxValue);
        LeaseAlarms.Set(this, left);
        _timer?.Change(TimeSpan.FromMilliseconds(left), Timeout.InfiniteTimeSpan);
    }

    private void ExpireIfDue()
    {
        if (ConfirmAlarm())
            Expire();
    }

    /// <summary>Stops renewals and the alarm. False if that has been done before.</summary>
    private bool TryEnd()
    {
        if (Interlocked.Exchange(ref _ended, 1) != 0)
            return false;
        _loop.Forget(this);
        lock (_lock)
            LeaseAlarms.Remove(this);
        _timer?.Dispose();
        return true;
    }
}
