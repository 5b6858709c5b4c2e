using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>
/// Compacts the history automatically, at etcd's times. <em>Periodic</em>: the revision is noted ten times per period (or per hour, if that
/// is shorter). Once a period has passed, the oldest noted revision is compacted, then again after each period (at most an hour); after a
/// failure it is tried again at the next note. <em>Revision</em>: every five minutes all but the newest revisions are compacted. Only the
/// leader compacts; the others note revisions too, so that a new leader can continue. The time to the next note counts from the end of a
/// compaction. From its beginning, the tenth note would come just before the end of the period, and every period would be a tenth longer.
/// </summary>
internal sealed class AutoCompactor
{
    private const int NotesPerPeriod = 10;

    private static readonly TimeSpan PeriodMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan RevisionInterval = TimeSpan.FromMinutes(5);

    private readonly MemberOptions _options;
    private readonly TimeProvider _clock;
    private readonly ILog _log;
    private readonly IEngineView _state;
    private readonly IHealing _healing;
    private readonly MvccStore _store;
    private readonly CompactionAuthors _authors;
    private readonly Proposals _requests;
    private readonly TimeSpan _interval;
    private readonly TimeSpan _period;
    private readonly int _notesMax;
    private readonly Queue<long> _notes = new();
    private TimeSpan _lastSuccess;
    private TimeSpan _wait;
    private long _lastRevision;

    public AutoCompactor(LocalMember member, IEngineView state, IHealing healing, MvccStore store, CompactionAuthors authors, Proposals requests)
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
        NoteRevision();
    }

    public Chore Chore => new("auto compaction", () => _interval, RunAsync) { FirstPause = _interval };

    private bool MayPropose => _state.IsLeader && _healing.Database.MayCompact;

    private TimeSpan Now => _clock.GetElapsedTime(0);

    private async Task RunAsync()
    {
        if (MayPropose)
            await (_options.AutoCompaction == AutoCompactionMode.Revision ? RunRevisionAsync() : RunPeriodicAsync());
        NoteRevision();
    }

    private async Task RunRevisionAsync()
    {
        long revision = _store.CurrentRevision - _options.AutoCompactionRevisions;
        if (revision > 0 && IsWanted(revision))
            await CompactAsync(revision, "revision", new LogField("revision-compaction-retention", _options.AutoCompactionRevisions));
    }

    private async Task RunPeriodicAsync()
    {
        if (Now - _lastSuccess < _wait || !IsWanted(_notes.Peek()))
            return;
        _wait = _period;
        await CompactAsync(_notes.Peek(), "periodic", new LogField("compact-period", _options.AutoCompactionPeriod));
    }

    /// <summary>The upkeep leaves the length of the history to a client that compacts, until that has missed two periods and an hour has passed.</summary>
    private bool IsWanted(long revision)
    {
        if (!_options.Upkeep)
            return revision != _lastRevision;
        bool isLeftToClient = _authors.HasClientCompacted(PeriodMax) || _authors.HasClientCompacted(2 * _options.AutoCompactionPeriod);
        return revision > _store.CompactRevision && !isLeftToClient;
    }

    private void NoteRevision()
    {
        if (_notesMax == 0)
            return;
        _notes.Enqueue(_store.CurrentRevision);
        if (_notes.Count > _notesMax)
            _notes.Dequeue();
    }

    private async Task CompactAsync(long revision, string mode, LogField retention)
    {
        _log.Info($"starting auto {mode} compaction", new LogField("revision", revision), retention);
        InternalRaftRequest request = new() { Compaction = _options.Upkeep ? CompactionAuthors.OfUpkeep(revision) : new CompactionRequest { Revision = revision } };
        TimeSpan startedAt = Now;
        if ((await _requests.SubmitAsync(request)).Error is { } error && error != EtcdErrors.Compacted)
        {
            _log.Warn($"failed auto {mode} compaction", new LogField("revision", revision), retention, new LogField("retry-interval", _interval), new LogField("error", error.Message));
            return;
        }

        (_lastRevision, _lastSuccess) = (revision, Now);
        _log.Info($"completed auto {mode} compaction", new LogField("revision", revision), retention, new LogField("took", Now - startedAt));
    }
}
