using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Tenet.Bench.Http2;

/// <summary>
/// Serves all connections of a load from one thread. The driver shares the processors with the servers: without tasks and hand-overs it
/// takes a small part of them, and under a high load it finds many answers at each turn.
/// </summary>
internal static partial class ConnectionLoop
{
    private const short Readable = 1;
    private const short Writable = 4;

    /// <summary>How often each connection gets a turn even if nothing has arrived: some send at a pace of their own.</summary>
    private const int BeatMilliseconds = 2;

    /// <summary>Ends when all connections are done.</summary>
    /// <param name="connections">The connections.</param>
    /// <param name="pace">Called after the turns of each round. It may make calls, and tells when it wants to be called again.</param>
    /// <param name="later">Connections that are opened while the loop runs.</param>
    public static Task RunAsync(IReadOnlyList<Http2Connection> connections, Func<TimeSpan>? pace = null, ConcurrentQueue<Http2Connection>? later = null) =>
        Task.Factory.StartNew(() => Run([.. connections], pace, later), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Run(List<Http2Connection> connections, Func<TimeSpan>? pace, ConcurrentQueue<Http2Connection>? later)
    {
        Waiting[] waiting = new Waiting[connections.Count];
        long nextBeat = 0;
        while (true)
        {
            bool beat = Environment.TickCount64 >= nextBeat;
            if (beat)
                nextBeat = Environment.TickCount64 + BeatMilliseconds;
            for (int i = 0; i < connections.Count; i++)
            {
                if (beat || waiting[i].Seen != 0)
                    connections[i].Turn(readable: (waiting[i].Seen & ~Writable) != 0);
            }

            TimeSpan wait = pace is null ? TimeSpan.FromMilliseconds(BeatMilliseconds) : Pace(connections, pace);
            connections.RemoveAll(static connection => connection.IsDone);
            while (later is not null && later.TryDequeue(out Http2Connection? opened))
                connections.Add(opened);
            if (connections.Count == 0)
                return;
            if (waiting.Length < connections.Count)
                waiting = new Waiting[connections.Count];
            for (int i = 0; i < connections.Count; i++)
                waiting[i] = new(connections[i].Descriptor, (short)(connections[i].HasUnsent ? Readable | Writable : Readable));
            _ = Poll(waiting, (nuint)connections.Count, new Timeout(0, wait.Ticks * TimeSpan.NanosecondsPerTick), 0);
        }
    }

    private static TimeSpan Pace(List<Http2Connection> connections, Func<TimeSpan> pace)
    {
        TimeSpan wait = pace();
        long pacedAt = Stopwatch.GetTimestamp();
        foreach (Http2Connection connection in connections)
        {
            if (connection.HasUnsent)
                connection.Turn(readable: false);
        }

        return TimeSpan.FromTicks(Math.Max(0, (wait - Stopwatch.GetElapsedTime(pacedAt)).Ticks));
    }

    [LibraryImport("libc", EntryPoint = "ppoll")]
    private static partial int Poll([In, Out] Waiting[] descriptors, nuint count, in Timeout timeout, nint signals);

    /// <summary>The system's <c>timespec</c>.</summary>
    private readonly record struct Timeout(long Seconds, long Nanoseconds);

    /// <summary>The system's <c>pollfd</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Waiting(int descriptor, short wanted)
    {
        public int Descriptor = descriptor;
        public short Wanted = wanted;
        public short Seen;
    }
}
