namespace Tenet.Client.Calls;

/// <summary>Reads a clock in the unit of the client's deadlines.</summary>
internal static class ClockReading
{
    /// <summary>Gets the monotonic time in milliseconds. Only differences have a meaning.</summary>
    public static long Milliseconds(this TimeProvider time)
    {
        // The system's timers run on the tick count. By the finer timestamp they would fire a few milliseconds early.
#pragma warning disable RS0030
        if (time == TimeProvider.System)
            return Environment.TickCount64;
#pragma warning restore RS0030
        return (long)((Int128)time.GetTimestamp() * 1000 / time.TimestampFrequency);
    }
}
