namespace Tenet.Foundation;

/// <summary>Time spans in the unit of a clock's timestamps.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClockTime
{
    /// <summary>Converts a time span to a difference of the clock's timestamps.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static long TimestampsOf(this TimeProvider clock, TimeSpan time) => (long)(time.TotalSeconds * clock.TimestampFrequency);
}
