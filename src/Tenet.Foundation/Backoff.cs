namespace Tenet.Foundation;

/// <summary>Pauses that double from one attempt to the next, up to a limit. The first attempt is due at once.</summary>
internal sealed class Backoff(TimeProvider clock, TimeSpan first, TimeSpan longest)
{
    /// <summary>True to begin with the first pause again if there was none for as long as the longest.</summary>
    public bool Forgets { get; init; }

    /// <summary>The latest pause; zero before the first.</summary>
    public TimeSpan Pause { get; private set; }

    /// <summary>When the next attempt is due, as a timestamp.</summary>
    public long DueAt { get; private set; } = clock.GetTimestamp();

    public bool IsDue => clock.GetTimestamp() >= DueAt;

    /// <summary>An attempt has ended without success.</summary>
    public void Wait()
    {
        if (Forgets && clock.GetElapsedTime(DueAt) >= longest)
            Reset();
        Pause = TimeSpan.FromTicks(Math.Min(Math.Max(2 * Pause.Ticks, first.Ticks), longest.Ticks));
        DueAt = clock.GetTimestamp() + clock.TimestampsOf(Pause);
    }

    public void Reset()
    {
        Pause = TimeSpan.Zero;
        DueAt = clock.GetTimestamp();
    }
}
