using System.Runtime.InteropServices;

namespace Tenet.Bench;

/// <summary>The clock that counts how long a process, with all its threads, has kept processors busy. /proc tells the same in steps of 10 ms.</summary>
internal static partial class ProcessorClock
{
    private const int ScheduledTime = 2;
    private const int ThisThread = 3;

    public static TimeSpan Read(int process)
    {
        // As clock_getcpuclockid(3) makes the clock's number.
        if (Read(~process << 3 | ScheduledTime, out Time time) != 0)
            throw new InvalidOperationException($"process {process} has ended");
        return time.Span;
    }

    public static TimeSpan ReadThisThread() => Read(ThisThread, out Time time) == 0 ? time.Span : throw new InvalidOperationException("this thread has no clock");

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int Read(int clock, out Time time);

    [StructLayout(LayoutKind.Sequential)]
    private struct Time
    {
        public long Seconds;
        public long Nanoseconds;

        public readonly TimeSpan Span => TimeSpan.FromSeconds(Seconds) + TimeSpan.FromMicroseconds(Nanoseconds / 1000.0);
    }
}
