namespace Tenet.Server.Messages;

/// <summary>
/// The clock of leases. It stands still while the member cannot hear renewals. It never runs faster than the member's clock, so a granted TTL
/// holds. It never goes back, so a lease whose revocation is proposed cannot be renewed.
/// </summary>
internal sealed class LeaseTime
{
    private readonly Lock _lock = new();
    private TimeSpan _behind;
    private TimeSpan? _pausedAt;

    public TimeSpan Read(TimeProvider clock)
    {
        lock (_lock)
            return _pausedAt ?? clock.GetElapsedTime(0) - _behind;
    }

    public void SetPaused(bool isPaused, TimeProvider clock)
    {
        lock (_lock)
        {
            TimeSpan now = clock.GetElapsedTime(0);
            if (_pausedAt is { } pausedAt)
                _behind = now - pausedAt;
            _pausedAt = isPaused ? now - _behind : null;
        }
    }
}
