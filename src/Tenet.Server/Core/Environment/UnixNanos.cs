namespace Tenet.Server;

/// <summary>Times as Tenet's own messages have them.</summary>
internal static class UnixNanos
{
    public static long Of(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
}
