using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// Notes how far the member has applied, so that an archive can tell which state was current at a time. It makes ten marks a second under a lasting load.
/// Marks that a quiet time leaves unused are saved up, so a script's writes get one for each millisecond.
/// </summary>
/// <param name="options">The member's options.</param>
/// <param name="clock">The member's clock.</param>
/// <param name="state">What its loops publish.</param>
/// <param name="countMax">
/// The default covers an hour of constant writes. If the archive is unavailable for longer, every second mark is dropped each time the limit is reached.
/// </param>
internal sealed class AppliedMarks(MemberOptions options, TimeProvider clock, IEngineView state, int countMax = 36_000) : IProgressRecorder
{
    private const ulong CatchUpEntries = 500;
    private const int SavedMarksMax = 1_000;

    private readonly long _interval = clock.TimestampsOf(TimeSpan.FromMilliseconds(100));
    private readonly long _catchUpTime = clock.TimestampsOf(2 * options.ElectionTimeout);
    private readonly List<ArchiveMark> _marks = [];
    private readonly Lock _lock = new();
    private ArchiveMark _latest;
    private long _compactRevision;
    private long _latestAt;
    private long _nextAt = long.MinValue;
    private long _caughtUpAt;
    private ulong _term;
    private ulong? _committedAtStart;

    /// <summary>The latest state, and the revision up to which its history is compacted. The index is 0 until an entry has been applied.</summary>
    public (ArchivePoint Point, long CompactRevision) Latest
    {
        get
        {
            lock (_lock)
                return (_latest.Point, _compactRevision);
        }
    }

    /// <summary>After entries have been applied. Apply loop.</summary>
    public void Applied(ulong index, ulong term, long revision, long compactRevision)
    {
        long now = clock.GetTimestamp();
        ArchivePoint point = new(index, revision, RoundedUp(clock.GetUtcNow()));
        lock (_lock)
        {
            ArchiveMark previous = _latest;
            if (index <= previous.Point.Index)
                return;
            bool hasJumped = (point.Time - previous.Point.Time - clock.GetElapsedTime(_latestAt, now)).Duration() > TimeSearch.Skew;
            _latest = new ArchiveMark(point, IsTimed: !IsLate(previous.Point.Index, term, now) && !hasJumped);
            (_latestAt, _term, _compactRevision) = (now, term, compactRevision);
            bool isTooSoon = now < _nextAt || point.Time == previous.Point.Time;
            if (previous.Point.Index == 0 || (isTooSoon && previous.IsTimed == _latest.IsTimed))
                return;
            if (_marks.Count >= countMax)
                Thin();
            _nextAt = Math.Clamp(_nextAt, now - SavedMarksMax * _interval, now) + _interval;

            // The last state of an interval gets the mark, not the first: it may have been current for a long time.
            _marks.Add(previous);
        }
    }

    /// <summary>The marks after an index, the latest state last.</summary>
    public IReadOnlyList<ArchiveMark> After(ulong index)
    {
        lock (_lock)
            return _latest.Point.Index <= index ? [] : [.. _marks[CountUpTo(index)..], _latest];
    }

    /// <summary>The archive has the entries up to an index. Some of their marks stay, in case an object is lost and has to be written again.</summary>
    public void Archived(ulong index)
    {
        lock (_lock)
        {
            int surplus = CountUpTo(index) - countMax / 6;
            if (surplus <= 0)
                return;
            _marks.RemoveRange(0, surplus);
            _marks[0] = _marks[0] with { IsTimed = false };
        }
    }

    /// <summary>The archive keeps milliseconds. Cut off, a mark would put a write into the state of a time just before it.</summary>
    private static DateTimeOffset RoundedUp(DateTimeOffset time) => DateTimeOffset.FromUnixTimeMilliseconds(time.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds());

    /// <summary>
    /// True if clients may have seen the entries long before now: the member applies its log again after a start, they come from an earlier leader, or a
    /// follower has just found its leader and catches up.
    /// </summary>
    private bool IsLate(ulong after, ulong term, long now)
    {
        _committedAtStart ??= state.CommittedIndex;

        // A follower that catches up gets one large batch after another.
        bool wasCatchingUp = now - Math.Max(state.LeaderKnownSince, _caughtUpAt) < _catchUpTime;
        if (wasCatchingUp && state.CommittedIndex > after + CatchUpEntries)
            _caughtUpAt = now;
        return after < _committedAtStart || term != _term || term < state.Term || (!state.IsLeader && wasCatchingUp);
    }

    private int CountUpTo(ulong index) => _marks.FindLastIndex(mark => mark.Point.Index <= index) + 1;

    private void Thin()
    {
        int kept = 0;
        for (int i = 0; i < _marks.Count; i += 2)
        {
            (ArchiveMark dropped, ArchiveMark next) = (_marks[i], _marks[Math.Min(i + 1, _marks.Count - 1)]);
            _marks[kept++] = next with { IsTimed = next.IsTimed && dropped.IsTimed && next.Point.Time - dropped.Point.Time <= TimeSearch.Skew };
        }

        _marks.RemoveRange(kept, _marks.Count - kept);
    }
}
