using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Text;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.State.Backends;
using Tenet.Wal.Reading;

namespace Tenet.Server.Tasks;

/// <summary>
/// As leader, copies what was committed into an archive (docs/spec/archive.md): the database at least once a day, and all entries in between.
/// It reads the write-ahead log from its files, so it takes nothing from the loops that serve requests.
/// </summary>
/// <remarks>
/// <para>
/// All members hold the same entry at the same index, so a new leader continues where the archive ends. A former leader that does not know
/// yet that it was replaced can only write the same entries once more, under another name.
/// </para>
/// <para>
/// The members keep the segments of their log that the archive lacks. If it stays away for long, the oldest go nevertheless, and a new copy
/// of the database begins when it is back. Then states in between cannot be restored, but nothing later is lost.
/// </para>
/// </remarks>
internal sealed class ArchiveLoop : ITurn
{
    /// <summary>Says that there will be a gap.</summary>
    public const string BeginsAnew = "the log has no longer all entries that the archive lacks; archiving the database anew";

    /// <summary>Segments of 64 MB that are kept for the archive beyond those that are kept anyway.</summary>
    private const int ExtraSegmentsMax = 32;

    /// <summary>An early copy needs one entry for this many bytes of the database, so copies take about as much space as the entries at most.</summary>
    private const int CopyBytesPerEntry = 100;

    /// <summary>The time between two writes, as a share of the interval. The rest is for the write, which must be durable within the interval.</summary>
    private const double PeriodShare = 0.75;

    /// <summary>How often a follower looks how far the leader has come, and a leader whether it is the only writer. A copy that failed waits as long.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMinutes(10);

    private readonly LocalMember _member;
    private readonly IArchiveStore _store;
    private readonly AppliedMarks _marks;
    private readonly Backend _backend;
    private readonly string _cluster;
    private readonly ArchiveRetention _retention;
    private readonly Gauge _failingMetric;
    private readonly Gauge _revisionMetric;
    private readonly Gauge _successMetric;
    private readonly long _period;
    private readonly long _lookInterval;
    private long _nextAt;
    private long _lookAt;
    private long _copyAt;
    private ulong _archivedIndex;
    private ulong _term;
    private ulong _aheadTerm;
    private Tail? _tail;
    private bool _isForeign;
    private bool _failing;

    public ArchiveLoop(LocalMember member, IArchiveStore store, AppliedMarks marks, Backend backend)
    {
        _member = member;
        _store = store;
        _marks = marks;
        _backend = backend;
        _cluster = HexId.Text(member.ClusterId);
        _retention = new ArchiveRetention(member, store, _cluster);
        _failingMetric = member.Metrics.Registry.Gauge("tenet_archive_failing", "1 while this member, as leader, cannot write to the archive.");
        _revisionMetric = member.Metrics.Registry.Gauge("tenet_archive_revision", "The revision up to which this member, as leader, has written to the archive.");
        _successMetric = member.Metrics.Registry.Gauge(
            "tenet_archive_last_success_timestamp_seconds", "When this member, as leader, last had all that was committed in the archive; 0 for a follower.");
        _period = member.Clock.TimestampsOf(member.Options.ArchiveInterval * PeriodShare);
        _lookInterval = member.Clock.TimestampsOf(LookInterval);
        _nextAt = member.Clock.GetTimestamp() + _period;
    }

    public string Name => "archive";

    public long WakeAt => _nextAt;

    /// <summary>The number of segments of the log that must stay, because the archive lacks some of their entries. Any thread.</summary>
    public int SegmentsNeeded
    {
        get
        {
            ulong next = Volatile.Read(ref _archivedIndex) + 1;
            IReadOnlyList<WalSegment> segments = WalSegment.Of(_member.Environment.Files, _member.Options.EffectiveWalDirectory);
            int archived = Math.Max(0, segments.Count(segment => segment.FirstIndex <= next) - 1);
            return Math.Min(segments.Count - archived, _member.Options.MaxWalFiles + ExtraSegmentsMax);
        }
    }

    public bool RunTurn()
    {
        long now = _member.Clock.GetTimestamp();
        if (now < _nextAt)
            return false;
        _nextAt = now + _period;
        bool isLeader = _member.State.IsLeader && _member.Healing.Serves;
        if (!isLeader)
        {
            _tail = null;
            _retention.Forget();
            _failingMetric.Set(0);
            _revisionMetric.Set(0);
            _successMetric.Set(0);
            if (now < _lookAt)
                return false;
            _lookAt = now + _lookInterval;
        }

        try
        {
            if (isLeader && !TryWrite(now))
                return true;
            ulong archived = (_tail?.Last ?? ArchiveCatalog.Read(_store, _cluster, _member.StoppingToken).Tail?.Last)?.Index ?? 0;
            Volatile.Write(ref _archivedIndex, archived);

            // A follower collects marks too, for the case that it leads next.
            _marks.After(archived);
            Report(null, isLeader);
            if (isLeader)
                _retention.DeleteExpired(until: _nextAt);
        }
        catch (OperationCanceledException) when (_member.StoppingToken.IsCancellationRequested)
        {
            // The member stops. Whoever leads next continues.
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Whatever a store throws, the member goes on serving. A long attempt is followed by a pause that is as long.
            _tail = null;
            long ended = _member.Clock.GetTimestamp();
            long began = _nextAt - _period;
            _nextAt = Math.Max(_nextAt, ended + (ended - began));
            Report(failure, isLeader);
        }

        return true;
    }

    /// <returns>False if it is not certain yet whose archive this is.</returns>
    private bool TryWrite(long now)
    {
        if (_tail is null || _term != _member.State.Term || now >= _lookAt)
        {
            _term = _member.State.Term;
            _lookAt = now + _lookInterval;
            if (!TryFindTail())
                return false;
        }

        if (_tail is { } known)
        {
            _tail = Continue(known);
            if (_tail is null)
            {
                _member.Log.Warn(
                    BeginsAnew,
                    new LogField("archive", _store.Place),
                    new LogField("archived-revision", known.Last.Revision));
            }
        }

        if (_tail is null || (now >= _copyAt && IsCopyDue(_tail)))
        {
            // If the copy fails, the next turns archive entries only.
            _copyAt = now + _lookInterval;
            WriteBase();
            _copyAt = now;
        }

        return true;
    }

    /// <summary>A restore applies all entries after the last copy, so a busy cluster needs more than one a day.</summary>
    private bool IsCopyDue(Tail tail) => (_member.Clock.GetUtcNow() - tail.Base.Time).Duration() > _member.Options.ArchiveCopyInterval
        || tail.Last.Index - tail.Base.Index > Math.Max(_member.Options.ArchiveCopyEntries, (ulong)_backend.Size / CopyBytesPerEntry);

    /// <summary>
    /// Finds where the archive ends, and compares that entry with this member's log: another cluster may have the same ID. Objects written next
    /// name the last one with its digest.
    /// </summary>
    /// <returns>False if it is not certain yet.</returns>
    /// <exception cref="IOException">The archive is another cluster's.</exception>
    private bool TryFindTail()
    {
        Tail? known = _tail;
        _tail = null;
        ulong damagedIndex = 0;
        ArchiveCatalog catalog = ArchiveCatalog.Read(_store, _cluster, _member.StoppingToken);
        for (; catalog.Tail is { } last; catalog = catalog.Without(last))
        {
            if (known?.Link?.Name == last.ToString())
            {
                _tail = known;
                return true;
            }

            ArchiveLink? link = null;
            byte[]? entry = null;
            try
            {
                if (!last.IsBase)
                {
                    foreach (ArchivedItem item in EntriesObject.Read(_store, last, previous: null, ended => link = ended, _member.StoppingToken))
                        entry = item.Entry ?? entry;
                }
            }
            catch (CorruptionException damage)
            {
                // What is written next begins where this object does and reaches further, so that nobody needs it.
                _member.Log.Error("the last object of the archive is damaged; writing it again", new LogField("archive", _store.Place), new LogField("error", damage.Message));
                damagedIndex = Math.Max(damagedIndex, last.Last.Index);
                continue;
            }

            bool isAhead = last.Last.Index > _member.State.AppliedIndex;
            if (isAhead && _aheadTerm != _term)
            {
                // A new leader may still have to apply what its predecessor archived. By the next turn it has, or somebody else leads.
                _aheadTerm = _term;
                return false;
            }

            // If the log does not reach back so far, the last result counts. Otherwise a cluster that was refused would only have to run long enough.
            if (!isAhead && entry is not null)
                _isForeign = DiffersFromLog(RaftCodec.ReadEntry(entry)) ?? _isForeign;
            if (isAhead || _isForeign)
            {
                throw new IOException(
                    $"it has the history of another cluster with the ID {_cluster}, up to {ArchiveCatalog.Text(last.Last)}; give this cluster a --backup-url of its own");
            }

            _tail = new Tail(last.Last, link, catalog.Bases[^1].Last, damagedIndex);
            return true;
        }

        _isForeign = false;
        return true;
    }

    /// <summary>Null if the log does not reach back so far.</summary>
    private bool? DiffersFromLog(in Entry archived)
    {
        EntryRange? range = EntryRange.Find(_member.Environment.Files, _member.Options.EffectiveWalDirectory, archived.Index, archived.Index);
        if (range is null)
            return null;
        Entry own = RaftCodec.ReadEntry(range.Read().First().Data);
        return own.Term != archived.Term || own.Type != archived.Type || !own.Data.Span.SequenceEqual(archived.Data.Span);
    }

    /// <summary>Archives the entries after a point, if there are any.</summary>
    /// <returns>The new end of the archive; null if the log lacks some of them.</returns>
    private Tail? Continue(Tail tail)
    {
        IReadOnlyList<ArchivePoint> marks = _marks.After(tail.Last.Index);
        if (marks.Count == 0 || marks[^1].Index <= tail.DamagedIndex)
            return tail;
        ulong first = tail.Last.Index + 1;
        if (EntryRange.Find(_member.Environment.Files, _member.Options.EffectiveWalDirectory, first, marks[^1].Index) is not { } entries)
            return null;
        ObjectName name = new(_cluster, IsBase: false, first, marks[^1]);
        ArchiveLink link = ArchiveObject.Write(_store, name, tail.Link, body => Copy(entries, marks, body), _member.StoppingToken);
        return tail with { Last = marks[^1], Link = link };
    }

    private void WriteBase()
    {
        using BackendImage image = _backend.OpenImage();

        // Nothing has been applied since the member has begun.
        if (image.ConsistentIndex == 0)
            return;

        // A store without keys is at revision 1.
        ArchivePoint point = new(image.ConsistentIndex, Math.Max(1, image.Revision), _member.Clock.GetUtcNow());

        // Entries come first: whoever continues after a copy would skip earlier ones that the archive lacks. A new archive begins with the last
        // entry that is in the copy, if the log has it, so that the next writer can tell whose archive it is.
        Tail beginning = new(point, null, point, 0);
        Tail? tail = _tail is null ? Continue(beginning with { Last = point with { Index = point.Index - 1 } }) ?? Continue(beginning) : _tail = Continue(_tail);

        // The copy may have more than the latest mark. Then the next turn tries again.
        if (tail is null || tail.Last.Index < point.Index)
            return;

        // A damaged copy would get a valid digest, and the sound ones before it would be deleted in time.
        Verify(image);
        ObjectName name = new(_cluster, IsBase: true, point.Index, point);
        ArchiveObject.Write(_store, name, previous: null, body => tail = Copy(image, body, tail), _member.StoppingToken);
        _member.Log.Info("archived the database", new LogField("archive", _store.Place), new LogField("revision", point.Revision), new LogField("total-bytes", image.Length));
        _tail = tail with { Base = point };
        _retention.FindExpired(tail.Last.Index);
    }

    private void Verify(BackendImage image)
    {
        try
        {
            image.Verify();
        }
        catch (CorruptionException damage)
        {
            _member.Healing.ReportDamage(damage.Message);
            throw;
        }
    }

    /// <summary>Copies the database. That can take minutes, so new entries are archived meanwhile, in objects of their own.</summary>
    /// <returns>The new end of the archive.</returns>
    private Tail Copy(BackendImage image, Stream body, Tail tail)
    {
        byte[] piece = new byte[256 * 1024];
        while (image.Read(piece) is var read and > 0)
        {
            _member.StoppingToken.ThrowIfCancellationRequested();
            body.Write(piece, 0, read);
            long now = _member.Clock.GetTimestamp();
            if (now < _nextAt || !_member.State.IsLeader)
                continue;
            Tail? further = Continue(tail);
            tail = further ?? tail;

            // The copy gets at least half of each period, however long the entries take.
            _nextAt = Math.Max(now + _period, _member.Clock.GetTimestamp() + _period / 2);

            // Without an earlier copy, nothing can be restored yet.
            if (_tail is not null && further is not null)
            {
                _tail = further;
                Report(null, isLeader: true);
            }
        }

        return tail;
    }

    private void Copy(EntryRange entries, IReadOnlyList<ArchivePoint> marks, Stream target)
    {
        using BinaryWriter body = new(target, System.Text.Encoding.UTF8, leaveOpen: true);
        int mark = 0;
        foreach ((ulong index, ReadOnlyMemory<byte> data) in entries.Read())
        {
            _member.StoppingToken.ThrowIfCancellationRequested();
            EntriesObject.WriteEntry(body, data.Span);
            if (index == marks[mark].Index)
                EntriesObject.WriteMark(body, marks[mark++]);
        }

        Invariant.That(mark == marks.Count, $"the log ends before entry {marks[^1].Index}, which was applied");
    }

    /// <summary>A failure is told once, and so is its end.</summary>
    private void Report(Exception? failure, bool isLeader)
    {
        _failingMetric.Set(isLeader && failure is not null ? 1 : 0);
        if (isLeader && failure is null)
            _successMetric.Set(_member.Clock.GetUtcNow().ToUnixTimeSeconds());
        if (_tail is { } tail)
            _revisionMetric.Set(tail.Last.Revision);
        if (failure is not null && !_failing)
        {
            string message = isLeader ? "failed to write to the archive; trying again" : "failed to read the archive; trying again";
            _member.Log.Error(message, new LogField("archive", _store.Place), new LogField("error", failure.Message));
        }
        else if (failure is null && _failing)
        {
            _member.Log.Info(isLeader ? "writing to the archive again" : "reading the archive again", new LogField("archive", _store.Place));
        }

        _failing = failure is not null;
    }

    /// <summary>The end of the archive.</summary>
    /// <param name="Last">The last state in it.</param>
    /// <param name="Link">The last object with entries; null if there is none that the next one continues.</param>
    /// <param name="Base">The state in the last copy of the database.</param>
    /// <param name="DamagedIndex">The last entry in a damaged object after this end; 0 if there is none.</param>
    private sealed record Tail(ArchivePoint Last, ArchiveLink? Link, ArchivePoint Base, ulong DamagedIndex);
}
