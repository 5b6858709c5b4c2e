using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>
/// Compacts the history automatically, at etcd's times. <em>Periodic</em>: the revision is noted ten times per period (or per hour, if that
/// is shorter). Once a period has passed, the oldest noted revision is compacted, then again after each period (at most an hour); after a
/// failure it is tried again at the next note. <em>Revision</em>: every five minutes all but the newest revisions are compacted. Only the
/// leader compacts; the others note revisions too, so that a new leader can continue. The time to the next note counts from the end of a
/// compaction. From its beginning, the tenth note would come just before the end of the period, and every period would be a tenth longer.
/// </summary>
internal sealed class AutoCompactionLoop : ITurn
{
    private const int NotesPerPeriod = 10;

    private static readonly TimeSpan PeriodMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RevisionInterval = TimeSpan.FromMinutes(5);

    private readonly MemberOptions _options;
    private readonly TimeProvider _clock;
    private readonly ILog _log;
    private readonly EngineState _state;
    private readonly IHealingPermits _healing;
    private readonly MvccStore _store;
    private readonly CompactionAuthors _authors;
    private readonly Proposals _requests;
    private readonly TimeSpan _interval;
    private readonly TimeSpan _period;
    private readonly int _notesMax;
    private readonly Queue<long> _notes = new();
    private TimeSpan _nextAt;
    private TimeSpan _lastSuccess;
    private TimeSpan _wait;
    private long _lastRevision;
    private Running? _running;

    public AutoCompactionLoop(LocalMember member, EngineState state, IHealingPermits healing, MvccStore store, CompactionAuthors authors, Proposals requests)
    {
        MemberOptions options = member.Options;
        _options = options;
        _clock = member.Clock;
        _log = member.Log;
        _state = state;
        _healing = healing;
        _store = store;
        _authors = authors;
        _requests = requests;
        bool periodic = options.AutoCompaction == AutoCompactionMode.Periodic;
        _period = options.AutoCompactionPeriod < PeriodMax ? options.AutoCompactionPeriod : PeriodMax;
        _interval = periodic ? _period / NotesPerPeriod : RevisionInterval;
        _notesMax = periodic ? (int)(options.AutoCompactionPeriod / _interval) + 1 : 0;
        _lastSuccess = Now;
        _wait = options.AutoCompactionPeriod;
        Rest();
    }

    public string Name => "auto compaction";

    public long WakeAt
    {
        get
        {
            if (_options.AutoCompaction == AutoCompactionMode.Off)
                return long.MaxValue;

            // Nothing wakes this loop when a compaction has ended.
            if (_running is not null)
                return _clock.GetTimestamp() + _clock.TimestampsOf(CheckInterval);
            return _clock.TimestampsOf(_nextAt) + 1;
        }
    }

    private bool MayPropose => _state.IsLeader && _healing.MayCompact;

    private TimeSpan Now => _clock.GetElapsedTime(0);

    public bool RunTurn()
    {
        if (_options.AutoCompaction == AutoCompactionMode.Off)
            return false;
        bool worked = TakeResult();
        TimeSpan now = Now;
        if (_running is not null || now < _nextAt)
            return worked;
        if (_options.AutoCompaction == AutoCompactionMode.Revision)
            RunRevision();
        else
            RunPeriodic(now);
        if (_running is null)
            Rest();
        return true;
    }

    private void RunRevision()
    {
        long revision = _store.CurrentRevision - _options.AutoCompactionRevisions;
        if (MayPropose && revision > 0 && IsWanted(revision))
            Start(revision, "revision", new LogField("revision-compaction-retention", _options.AutoCompactionRevisions));
    }

    private void RunPeriodic(TimeSpan now)
    {
        if (MayPropose && now - _lastSuccess >= _wait && IsWanted(_notes.Peek()))
        {
            _wait = _period;
            Start(_notes.Peek(), "periodic", new LogField("compact-period", _options.AutoCompactionPeriod));
        }
    }

    /// <summary>The upkeep leaves the length of the history to a client that compacts, until that has missed two periods and an hour has passed.</summary>
    private bool IsWanted(long revision)
    {
        if (!_options.Upkeep)
            return revision != _lastRevision;
        bool isLeftToClient = _authors.HasClientCompacted(PeriodMax) || _authors.HasClientCompacted(2 * _options.AutoCompactionPeriod);
        return revision > _store.CompactRevision && !isLeftToClient;
    }

    /// <summary>Notes the revision in periodic mode, and sets the time of the next turn.</summary>
    private void Rest()
    {
        _nextAt = Now + _interval;
        if (_notesMax == 0)
            return;
        _notes.Enqueue(_store.CurrentRevision);
        if (_notes.Count > _notesMax)
            _notes.Dequeue();
    }

    private void Start(long revision, string mode, LogField retention)
    {
        _log.Info($"starting auto {mode} compaction", new LogField("revision", revision), retention);
        InternalRaftRequest request = new() { Compaction = _options.Upkeep ? CompactionAuthors.OfUpkeep(revision) : new CompactionRequest { Revision = revision } };
        _running = new Running(revision, mode, retention, Now, _requests.SubmitAsync(request).AsTask());
    }

    private bool TakeResult()
    {
        if (_running is not { Task.IsCompletedSuccessfully: true } running)
            return false;
        _running = null;
        EtcdError? error = running.Task.GetAwaiter().GetResult().Error;
        if (error is null || error == EtcdErrors.Compacted)
        {
            _lastRevision = running.Revision;
            _lastSuccess = Now;
            _log.Info(
                $"completed auto {running.Mode} compaction",
                new LogField("revision", running.Revision),
                running.Retention,
                new LogField("took", Now - running.StartedAt));
        }
        else
        {
            _log.Warn(
                $"failed auto {running.Mode} compaction",
                new LogField("revision", running.Revision),
                running.Retention,
                new LogField("retry-interval", _interval),
                new LogField("error", error.Message));
        }

        Rest();
        return true;
    }

    private sealed record Running(long Revision, string Mode, LogField Retention, TimeSpan StartedAt, Task<ApplyOutcome> Task);
}
