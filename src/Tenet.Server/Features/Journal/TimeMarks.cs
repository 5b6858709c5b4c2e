namespace Tenet.Server.Features.Journal;

/// <summary>Marks in the order of their revisions, which is also that of their times. Not thread-safe.</summary>
/// <param name="countMax">The oldest marks are dropped beyond this number.</param>
internal sealed class TimeMarks(int countMax = TimeMarks.CountMaxByDefault)
{
    /// <summary>2 MiB of marks. A member that writes in every second fills them in 36 hours.</summary>
    public const int CountMaxByDefault = 131_072;

    private readonly List<TimeMark> _marks = [];
    private int _takenCount;

    /// <summary>The last revision that has a mark; 0 if there is none.</summary>
    public long Revision => _marks.Count == 0 ? 0 : _marks[^1].Revision;

    /// <summary>Later revisions were not written before this second.</summary>
    public uint QuietUntil { get; private set; }

    /// <summary>The earliest second for which <see cref="RevisionBefore"/> has an answer; 0 if there are no marks.</summary>
    public uint Oldest => _marks.Count == 0 ? 0 : _marks[0].To + 1;

    public IReadOnlyList<TimeMark> Marks => _marks;

    /// <summary>Adds the revisions that were written in this second.</summary>
    public void AddExact(long revision, uint now)
    {
        SetClock(now);
        Add(new TimeMark(revision, now, now));
    }

    /// <summary>Adds revisions that may have been written at any time since the member was last known to be up to date.</summary>
    public void AddLate(long revision, uint now)
    {
        SetClock(now);
        Add(new TimeMark(revision, QuietUntil, now));
    }

    /// <summary>The member had every revision that was written before this second.</summary>
    public void AddQuiet(uint second) => QuietUntil = Math.Max(QuietUntil, second);

    /// <summary>After the clock was set back, the marks that lie in its future become one, which ends now.</summary>
    public void SetClock(uint now)
    {
        if (_marks.Count > 0 && _marks[^1].To > now)
            Add(new TimeMark(Revision, now - 1, now));
        QuietUntil = Math.Min(QuietUntil, now);
    }

    /// <summary>
    /// Adds a mark, which takes the place of those that it overlaps. Adding what <see cref="TakeChanged"/> returns to another timeline gives the same marks.
    /// </summary>
    public void Add(TimeMark mark)
    {
        while (_marks.Count > 0 && Overlaps(_marks[^1], mark))
        {
            mark = mark with { From = Math.Min(mark.From, _marks[^1].From) };
            _marks.RemoveAt(_marks.Count - 1);
        }

        _takenCount = Math.Min(_takenCount, _marks.Count);
        if (_marks.Count >= countMax)
            DropOldest();

        // The first mark stands for all earlier revisions too.
        _marks.Add(_marks.Count == 0 ? mark with { From = 0 } : mark);
        QuietUntil = Math.Min(Math.Max(QuietUntil, mark.From), mark.To);
    }

    /// <summary>The marks that were added or replaced since the last call.</summary>
    public TimeMark[] TakeChanged()
    {
        TimeMark[] changed = [.. _marks[_takenCount..]];
        _takenCount = _marks.Count;
        return changed;
    }

    /// <summary>The second in which a revision was written; 0 if that is not known.</summary>
    public uint SecondOf(long revision)
    {
        int index = FirstWhere(mark => mark.Revision >= revision);
        return index < _marks.Count && _marks[index].IsExact ? _marks[index].To : 0;
    }

    /// <summary>True if a mark ends in this second or later. Otherwise the answer for it depends on revisions that are still to be applied.</summary>
    public bool Reaches(uint second) => _marks.Count > 0 && _marks[^1].To >= second;

    /// <summary>Gets the last revision that was written before a second began. There must be a mark.</summary>
    /// <param name="second">The second.</param>
    /// <param name="gap">If the result is null, the mark whose revisions may have been written before or after it.</param>
    public long? RevisionBefore(uint second, out TimeMark gap)
    {
        int index = FirstWhere(mark => mark.To >= second);
        gap = index < _marks.Count ? _marks[index] : default;
        bool isInGap = index < _marks.Count && gap.From < second;
        return index == 0 || isInGap ? null : _marks[index - 1].Revision;
    }

    private static bool Overlaps(TimeMark last, TimeMark next) => last.To > next.From || (last.From, last.To) == (next.From, next.To);

    private void DropOldest()
    {
        int dropped = countMax / 8;
        _marks.RemoveRange(0, dropped);
        _marks[0] = _marks[0] with { From = 0 };
        _takenCount = Math.Max(0, _takenCount - dropped);
    }

    /// <summary>A binary search. The condition holds for all marks from some index on.</summary>
    private int FirstWhere(Func<TimeMark, bool> condition)
    {
        (int low, int high) = (0, _marks.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = condition(_marks[middle]) ? (low, middle) : (middle + 1, high);
        }

        return low;
    }
}
