using System.Globalization;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Journal;

/// <summary>When the member applied which revision, by its own clock. It is local, and outside the replicated state. Any thread.</summary>
internal sealed class RevisionTimes
{
    /// <summary>An idle member stores this seldom that nothing has happened.</summary>
    private const uint QuietSaveSeconds = 60;

    /// <summary>A smaller difference between the wall clock and the monotonic one does not count as a step.</summary>
    private static readonly TimeSpan StepMin = TimeSpan.FromSeconds(1);

    private readonly LocalMember _member;
    private readonly IEngineView _state;
    private readonly TimesFile _file;
    private readonly Currency _currency;
    private readonly Lock _lock = new();
    private TimeMarks _marks = new();
    private bool _isReplaced;
    private uint _savedQuiet;
    private (DateTimeOffset Wall, long Timestamp) _lastReading;
    private long? _steppedAt;

    /// <param name="member">The member.</param>
    /// <param name="state">What its loops publish.</param>
    /// <param name="files">Its disk.</param>
    /// <param name="revision">The revision of its database.</param>
    public RevisionTimes(LocalMember member, IEngineView state, IFileSystem files, long revision)
    {
        _member = member;
        _state = state;
        _file = new TimesFile(files, member.Options.MemberDirectory, member.ClusterId);
        _currency = new Currency(member, state);
        Entries = new EntryRecorder(member, files, _currency, _lock);
        _lastReading = (member.Clock.GetUtcNow(), member.Clock.GetTimestamp());
        try
        {
            _file.ReadInto(_marks);
            _marks.TakeChanged();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Log.Warn("failed to read the times of revisions; earlier times are not known", new LogField("error", failure.Message));
        }

        Add(revision, isCurrent: false);
    }

    /// <summary>Refines the marks for the latest entries: it has their indexes, milliseconds and authors.</summary>
    public EntryRecorder Entries { get; }

    /// <summary>The earliest second that is known.</summary>
    public uint Oldest
    {
        get
        {
            lock (_lock)
                return _marks.Oldest;
        }
    }

    private uint Second => SecondOf(_member.Clock.GetUtcNow());

    public static uint SecondOf(DateTimeOffset time) => (uint)Math.Clamp(time.ToUnixTimeSeconds(), 1, uint.MaxValue - 1);

    /// <summary>After entries have been applied. Apply loop.</summary>
    public void Applied(long revision, ulong term)
    {
        long now = _member.Clock.GetTimestamp();
        lock (_lock)
        {
            bool isCurrent = _currency.Applied(term, now);

            // The marks are of another history: somebody has put an older database and log into the directory.
            if (isCurrent && revision < _marks.Revision)
                (_marks, _isReplaced) = (new TimeMarks(), true);
            Add(revision, isCurrent);
        }
    }

    /// <summary>After a leader's database has been installed. Apply loop.</summary>
    public void Installed(long revision)
    {
        lock (_lock)
        {
            _currency.Installed(_member.Clock.GetTimestamp());
            Add(revision, isCurrent: false);
        }
    }

    /// <summary>Looks at the clock and at the member's lag. Called every <see cref="Currency.CheckInterval"/>, and at a stop.</summary>
    public void Check()
    {
        lock (_lock)
        {
            (DateTimeOffset wall, long now) = ReadClocks();
            _currency.Check(now);
            _marks.SetClock(SecondOf(wall));
            DateTimeOffset quietUntil = _state.LeadsAlone ? wall : wall - _currency.SettleTime;
            bool isCurrent = _currency.IsCurrent(now);
            if (isCurrent)
                _marks.AddQuiet(SecondOf(quietUntil));
            Entries.CheckNeedsLock(wall, isCurrent ? quietUntil : null);
        }
    }

    /// <summary>Writes what is new to the file. One caller at a time.</summary>
    /// <param name="isLast">True at a stop.</param>
    /// <exception cref="IOException">The file cannot be written. The next call writes all of it again.</exception>
    public void Save(bool isLast)
    {
        (TimeMark[] marks, uint quiet, bool isWhole) = TakeUnsaved();
        if (isWhole)
            _file.Rewrite(marks, quiet);
        else if (marks.Length > 0 || isLast || quiet > _savedQuiet + QuietSaveSeconds)
            _file.Append(marks, quiet);
        else
            return;
        _savedQuiet = quiet;
    }

    /// <summary>Makes what was saved durable. Called after <see cref="Save"/>, on its thread.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public void Sync() => _file.Sync();

    /// <summary>The second of each revision; 0 where it is not known.</summary>
    public long[] SecondsOf(IEnumerable<long> revisions) => [.. revisions.Select(LookUp)];

    /// <summary>What is known about each of some revisions, which are in rising order.</summary>
    public RevisionFacts[] FactsOf(long[] revisions) => [.. JournalSearch.MakersOf(Entries.Blocks(), revisions).Zip(revisions, FactsOf)];

    /// <summary>The last revision up to this one whose entry the member has not recorded; 1 if there is none.</summary>
    public long LastUnrecorded(long until) => JournalSearch.LastWithoutMaker(Entries.Blocks(), until);

    /// <summary>True if the answer for this second does not depend on entries that are still to be applied.</summary>
    public bool Reaches(uint second)
    {
        lock (_lock)
            return _marks.Reaches(second);
    }

    /// <summary>Gets the last revision that was written before a second began.</summary>
    /// <param name="second">The second.</param>
    /// <param name="revision">The member's revision. Unless <see cref="Reaches"/> holds, it must have been read after a linearizable wait.</param>
    /// <param name="found">The answer.</param>
    /// <returns>Null, or why that is not known.</returns>
    public EtcdError? FindRevisionBefore(uint second, long revision, out long found)
    {
        lock (_lock)
        {
            // The apply loop notes revisions at the end of its turn, and readers see them earlier.
            Add(revision, _currency.IsCurrent(_member.Clock.GetTimestamp()));
            found = _marks.RevisionBefore(second, out TimeMark gap) ?? 0;
            return found == 0 ? Unknown(second, gap) : null;
        }
    }

    /// <summary>Gets the time that lies a duration back.</summary>
    /// <returns>Null, or a refusal if the clock was set in between: the marks would then give the state of another time.</returns>
    public EtcdError? CountBack(TimeSpan ago, out DateTimeOffset time)
    {
        lock (_lock)
        {
            (DateTimeOffset wall, long now) = ReadClocks();
            time = wall - ago;
            TimeSpan? sinceStep = _steppedAt is { } at ? _member.Clock.GetElapsedTime(at, now) : null;
            return sinceStep < ago
                ? JournalErrors.ClockWasSet((long)sinceStep.Value.TotalSeconds)
                : null;
        }
    }

    private static string Text(uint second) => DateTimeOffset.FromUnixTimeSeconds(second).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private EtcdError Unknown(uint second, TimeMark gap) => second < _marks.Oldest
        ? JournalErrors.TimeTooOld(Text(second), Text(_marks.Oldest))
        : JournalErrors.TimeInGap(Text(second), Text(_marks.Oldest), Text(gap.From), Text(gap.To + 1));

    private RevisionFacts FactsOf(EntryRecord maker, long revision)
    {
        long millisecond = maker is { Author: not null, IsLate: false } ? maker.Time : LookUp(revision) * TimeSpan.MillisecondsPerSecond;
        return new RevisionFacts(maker.Index, UnixNanos.Of(DateTimeOffset.FromUnixTimeMilliseconds(millisecond)), maker.Author ?? default);
    }

    private long LookUp(long revision)
    {
        lock (_lock)
            return _marks.SecondOf(revision);
    }

    private void Add(long revision, bool isCurrent)
    {
        if (revision <= _marks.Revision)
            return;
        if (isCurrent)
            _marks.AddExact(revision, Second);
        else
            _marks.AddLate(revision, Second);
    }

    private (DateTimeOffset Wall, long Timestamp) ReadClocks()
    {
        (DateTimeOffset wall, long now) = (_member.Clock.GetUtcNow(), _member.Clock.GetTimestamp());
        TimeSpan step = wall - _lastReading.Wall - _member.Clock.GetElapsedTime(_lastReading.Timestamp, now);
        if (step.Duration() > StepMin)
            _steppedAt = now;
        return _lastReading = (wall, now);
    }

    private (TimeMark[] Marks, uint Quiet, bool IsWhole) TakeUnsaved()
    {
        lock (_lock)
        {
            bool isWhole = _isReplaced || _file.NeedsRewrite;
            _isReplaced = false;
            TimeMark[] changed = _marks.TakeChanged();
            return (isWhole ? [.. _marks.Marks] : changed, _marks.QuietUntil, isWhole);
        }
    }
}
