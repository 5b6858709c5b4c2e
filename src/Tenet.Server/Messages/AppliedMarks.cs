using Tenet.Archive;
using Tenet.Foundation;

namespace Tenet.Server.Messages;

/// <summary>Notes ten times a second how far the member has applied, so that an archive can tell which state was current at a time.</summary>
/// <param name="clock">The member's clock.</param>
/// <param name="countMax">
/// The default covers an hour of constant writes. If the archive is unavailable for longer, every second mark is dropped each time the limit is reached.
/// </param>
internal sealed class AppliedMarks(TimeProvider clock, int countMax = 36_000)
{
    private readonly long _shortestInterval = clock.TimestampsOf(TimeSpan.FromMilliseconds(100));
    private readonly Queue<ArchivePoint> _marks = new();
    private readonly Lock _lock = new();
    private ArchivePoint _latest;
    private long _nextAt = long.MinValue;
    private long _interval;

    /// <summary>After entries have been applied. Apply loop.</summary>
    public void Applied(ulong index, long revision)
    {
        long now = clock.GetTimestamp();
        lock (_lock)
        {
            ArchivePoint previous = _latest;
            if (index <= previous.Index)
                return;
            _latest = new ArchivePoint(index, revision, clock.GetUtcNow());
            if (now < _nextAt || previous.Index == 0)
                return;
            if (_marks.Count == 0)
                _interval = _shortestInterval;
            else if (_marks.Count >= countMax)
                Thin();
            _nextAt = now + _interval;

            // The last state of an interval gets the mark, not the first: it may have been current for a long time.
            _marks.Enqueue(previous);
        }
    }

    /// <summary>The marks after an index, the latest state last. Those up to the index are forgotten.</summary>
    public IReadOnlyList<ArchivePoint> After(ulong index)
    {
        lock (_lock)
        {
            while (_marks.TryPeek(out ArchivePoint mark) && mark.Index <= index)
                _marks.Dequeue();
            return _latest.Index <= index ? [] : [.. _marks, _latest];
        }
    }

    private void Thin()
    {
        for (int left = _marks.Count; left > 0; left -= 2)
        {
            ArchivePoint kept = _marks.Dequeue();
            if (left > 1)
            {
                // Of two states, the one that was current for longer stays.
                ArchivePoint second = _marks.Dequeue();
                if (left == 2 || _marks.Peek().Time - second.Time >= second.Time - kept.Time)
                    kept = second;
            }

            _marks.Enqueue(kept);
        }

        _interval *= 2;
    }
}
