using System.Diagnostics;

namespace Tenet.Rpc.Http2;

/// <summary>
/// Detects a flood of frames that cause work but carry no data. Normal callers send a few between two messages, or keep-alive pings for as long as
/// a watch is quiet.
/// </summary>
internal sealed class IdleFrames
{
    private const int CountMax = 10_000;

    /// <summary>So many frames are a flood if they arrive within this time: ten a second.</summary>
    private static readonly TimeSpan FloodTime = TimeSpan.FromSeconds(1_000);

    private int _count;
    private long _firstAt;

    /// <summary>Records that data was sent or received. Any thread; if a reset is lost in a race, the next one makes up for it.</summary>
    public void Reset() => _count = 0;

    /// <summary>Counts a frame; false if it is part of a flood. Called on the thread that reads the connection.</summary>
    /// <param name="now">A timestamp of <see cref="Stopwatch"/>.</param>
    public bool Allows(long now)
    {
        if (_count == 0 || Stopwatch.GetElapsedTime(_firstAt, now) > FloodTime)
            (_count, _firstAt) = (0, now);
        return ++_count <= CountMax;
    }
}
