using Tenet.Foundation;

namespace Tenet.Server.Healing;

/// <summary>Pauses that double from one attempt to the next, up to a limit. The first attempt is due at once.</summary>
internal sealed class Backoff(TimeProvider clock, TimeSpan first, TimeSpan longest)
{
    private TimeSpan _pause;

    /// <summary>When the next attempt is due, as a timestamp.</summary>
    public long DueAt { get; private set; } = clock.GetTimestamp();

    public bool IsDue => clock.GetTimestamp() >= DueAt;

    /// <summary>An attempt has ended without success.</summary>
    public void Wait()
    {
        _pause = TimeSpan.FromTicks(Math.Min(Math.Max(2 * _pause.Ticks, first.Ticks), longest.Ticks));
        DueAt = clock.GetTimestamp() + clock.TimestampsOf(_pause);
    }

    public void Reset()
    {
        _pause = TimeSpan.Zero;
        DueAt = clock.GetTimestamp();
    }
}
