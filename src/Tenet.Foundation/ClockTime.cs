namespace Tenet.Foundation;

/// <summary>Time spans in the unit of a clock's timestamps.</summary>
public static class ClockTime
{
    /// <summary>The difference between two timestamps of the clock that are so far apart.</summary>
    public static long TimestampsOf(this TimeProvider clock, TimeSpan time) => (long)(time.TotalSeconds * clock.TimestampFrequency);
}
