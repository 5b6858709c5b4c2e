using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Tenet.Bench;

/// <summary>The runtime sleeps in whole milliseconds, which is too coarse to imitate a disk or a network.</summary>
internal static partial class Sleep
{
    private const int SetTimerSlack = 29;

    [ThreadStatic]
    private static bool t_isExact;

    /// <param name="timestamp">Of <see cref="Stopwatch"/>.</param>
    public static void Until(long timestamp)
    {
        if (!t_isExact && OperatingSystem.IsLinux())
            _ = prctl(SetTimerSlack, 1, 0, 0, 0);
        t_isExact = true;
        while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), timestamp) is { Ticks: > 0 } left)
            _ = nanosleep(new Timespec(left.Ticks / TimeSpan.TicksPerSecond, left.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick), 0);
    }

    public static long TimestampsOf(TimeSpan time) => (long)(time.TotalSeconds * Stopwatch.Frequency);

    [LibraryImport("libc")]
    private static partial int nanosleep(in Timespec time, nint left);

    [LibraryImport("libc")]
    private static partial int prctl(int option, nint second, nint third, nint fourth, nint fifth);

    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
