using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Observability;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <summary>
/// A lease that the client keeps alive. <see cref="Lost"/> is cancelled before the lease can expire on the server, whatever happens to the
/// connection: the time to live counts from the moment when the last answered renewal was sent. (It is measured with the monotonic clock,
/// so a machine that was suspended notices too late. Protect operations that must not happen twice with a revision, such as <see
/// cref="HeldLock.FencingRevision"/>.)
/// </summary>
public sealed class KeptLease : IAsyncDisposable
{
    private static readonly TimeSpan s_lateRevocationLimit = TimeSpan.FromMinutes(10);

    private readonly KeepAliveLoop _loop;
    private readonly Leases _leases;
    private readonly TimeProvider _time;
    private readonly ITimer? _timer;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _lost = new();
    private readonly Lock _lock = new();
    private readonly bool _isOwn;
    private long _deadline;
    private long _sentAt;
    private long _repeatAt;
    private int _failures;
    private volatile Exception? _lastFailure;
    private int _released;
    private int _ended;

    internal KeptLease(LeaseOrigin origin, KeepAliveLoop loop, Leases leases, TimeProvider time, ILogger log)
    {
        (Id, Epoch, _isOwn, _loop, _leases, _time, _log) = (origin.Grant.Id, origin.Epoch, origin.IsOwn, loop, leases, time, log);
        (Lost, Observer) = (_lost.Token, origin.Observer);

        // LeaseAlarms sleeps in real time. Another clock may jump, and only its own timer notices that.
        if (time != TimeProvider.System)
            _timer = time.CreateTimer(static lease => ((KeptLease)lease!).ExpireIfDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Renew(origin.AskedAt, origin.Grant.TimeToLive);
    }

    /// <summary>The lease ID.</summary>
    public long Id { get; }

    /// <summary>The time to live without renewal.</summary>
    public TimeSpan TimeToLive { get; private set; }

    /// <summary>Cancelled when the lease is lost or about to expire, when the cluster was restored, and when it is released.</summary>
    public CancellationToken Lost { get; }

    /// <summary>True if the lease certainly exists at this moment.</summary>
    public bool IsHeld => Volatile.Read(ref _ended) == 0 && !Epoch.HasEnded && _time.Milliseconds() < Interlocked.Read(ref _deadline);

    /// <summary>The time of the next renewal, in <see cref="ClockReading.Milliseconds"/>.</summary>
    internal long NextRenewal { get; private set; }

    /// <summary>When a renewal must be sent: the next one, or the last one again.</summary>
    internal long NextCheck
    {
        get
        {
            lock (_lock)
                return UnansweredAt is null ? NextRenewal : _repeatAt;
        }
    }

    /// <summary>Where the last renewal was sent; null if it was answered.</summary>
    internal RoutedEndpoint? UnansweredAt { get; private set; }

    /// <summary>True if the user has lacked the permission to renew it since the last answer.</summary>
    internal bool WasRefused => Denial?.Reason == Reason.PermissionDenied;

    /// <summary>How the cluster has refused the user or its permission since the last answer; null if it has not.</summary>
    internal AccessDeniedException? Denial => _lastFailure as AccessDeniedException;

    /// <summary>Why the lease was lost; null while it is held, and if it was released.</summary>
    internal string? LossReason { get; private set; }

    internal Epoch Epoch { get; }

    /// <inheritdoc cref="LeaseOrigin.Observer"/>
    internal Action<Protocol.Etcdserverpb.LeaseKeepAliveResponse>? Observer { get; }

    internal long Third => (long)TimeToLive.TotalMilliseconds / 3;

    /// <summary>Returns the ID, for logs and debuggers.</summary>
    public override string ToString() => $"lease {Id:x}";

    /// <summary>Stops the renewals without revoking the lease. It expires unless another client keeps it alive.</summary>
    public async Task AbandonAsync()
    {
        Volatile.Write(ref _released, 1);
        if (TryEnd())
            await CancelLostAsync().ConfigureAwait(false);
    }

    /// <summary>Cancels <see cref="Lost"/>, then revokes the lease. If no member can be reached, the lease expires by itself; one from
    /// <see cref="Leases.HoldAsync(TimeSpan, CancellationToken)"/> is still revoked if the cluster is back within ten minutes.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _released, 1) != 0)
            return;
        if (TryEnd())
        {
            await CancelLostAsync().ConfigureAwait(false);
            bool isSameLease = _isOwn || !Epoch.HasEnded;
            if (isSameLease && await TryRevokeAsync(options: null, TimeToLive, Task.CompletedTask).ConfigureAwait(false))
                return;
        }

        // The election after an outage, or a restore, gives the lease a whole new TTL, for which others would wait.
        if (_isOwn)
            _loop.RevokeLater(turn => TryRevokeAsync(CallOptions.Waiting, s_lateRevocationLimit, turn));
    }

    /// <summary>True if the lease should be part of a round of renewals that starts now.</summary>
    internal bool IsNearlyDue(long now)
    {
        lock (_lock)
            return Volatile.Read(ref _ended) == 0 && now >= (UnansweredAt is null ? NextRenewal - (Third / 8) : _repeatAt);
    }

    /// <summary>Records a renewal, and when the next one follows if it gets no answer.</summary>
    internal void Sent(RoutedEndpoint endpoint, long now, long repeatAt)
    {
        lock (_lock)
            (UnansweredAt, _sentAt, _repeatAt) = (endpoint, now, repeatAt);
    }

    /// <summary>Records that the renewal of this time has failed. If it was the last one, the next follows after a short pause.</summary>
    internal void Failed(long sentAt, Exception failure, TimeSpan pauseMin)
    {
        lock (_lock)
        {
            if (sentAt != _sentAt || UnansweredAt is null)
                return;

            // A denial stays the cause, even if a later renewal meets a member that is down.
            if (Denial is null || failure is AccessDeniedException)
                _lastFailure = failure;
            TimeSpan pause = StreamEnds.Pause(_failures++);
            RepeatAfter(pause > pauseMin ? pause : pauseMin);
        }
    }

    /// <summary>Records that the refusal of another lease has ended the stream before the renewal of this time had its turn.</summary>
    internal void Skipped(long sentAt)
    {
        lock (_lock)
        {
            // A stream shows only one refusal. With a pause for each, most of many leases would end without an answer of their own.
            if (sentAt == _sentAt && UnansweredAt is not null)
                RepeatAfter(WasRefused ? StreamEnds.Pause(_failures++) : TimeSpan.Zero);
        }
    }

    /// <summary>Processes the answer to the renewal of this time.</summary>
    internal void Answered(long sentAt, long timeToLiveSeconds)
    {
        if (timeToLiveSeconds <= 0)
        {
            _lastFailure = null;
            Lose("the server knows it no more");
            return;
        }

        lock (_lock)
        {
            // Answers of different endpoints come in any order.
            if (sentAt + Third <= NextRenewal)
                return;
            (UnansweredAt, _lastFailure, _failures) = (null, null, 0);
            Renew(sentAt, TimeSpan.FromSeconds(timeToLiveSeconds));
        }
    }

    /// <summary>Ends the lease. The owner's callbacks get a thread of their own: the pool may be blocked, and so may they.</summary>
    internal void Lose(string reason)
    {
        if (!TryEnd())
            return;
        new Thread(() => ReportLoss(reason)) { IsBackground = true, Name = "Tenet lost lease" }.UnsafeStart();
        SpinWait.SpinUntil(() => Lost.IsCancellationRequested);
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

    /// <summary>Ends the lease at its deadline.</summary>
    internal void Expire()
    {
        if (TryEnd())
            ReportLoss("no renewal was answered in time" + (_lastFailure is { } failure ? $": {failure.Message}" : ""));
    }

    /// <summary>Runs the callbacks of <see cref="Lost"/> on this thread, because linked tokens are cancelled by them.</summary>
    private void ReportLoss(string reason)
    {
        LossReason = reason;
        RunOwnersCode(ClientTelemetry.LeaseLost);
        RunOwnersCode(_lost.Cancel);
        RunOwnersCode(() => _log.LogWarning("lease {Lease} is lost: {Reason}", Id.ToString("x", null), reason));
    }

    private static void RunOwnersCode(Action action)
    {
        try
        {
            action();
        }
        catch (Exception)
        {
            // On this thread, an exception of the owner's callback or logger would end the process.
        }
    }

    private async Task CancelLostAsync()
    {
        // An exception of the owner's callback must not keep the lease from being revoked.
        await _lost.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _lost.Dispose();
    }

    /// <summary>Revokes the lease when <paramref name="turn"/> has completed. False if the cluster has not answered in time.</summary>
    private async Task<bool> TryRevokeAsync(CallOptions? options, TimeSpan timeout, Task turn)
    {
        // Timers accept no more than 49 days.
        using CancellationTokenSource limit = new(TimeSpan.FromMilliseconds(Math.Min(timeout.TotalMilliseconds, int.MaxValue)), _time);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await _leases.RevokeAsync(Id, options, limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is CallException or OperationCanceledException)
        {
            _log.LogDebug("lease {Lease} was not revoked: {Reason}", Id.ToString("x", null), failure.Message);
            return failure is CallException refusal && !FailureKinds.IsTemporary(refusal);
        }
    }

    private void RepeatAfter(TimeSpan pause) => _repeatAt = Math.Min(_repeatAt, _time.Milliseconds() + (long)pause.TotalMilliseconds);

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
