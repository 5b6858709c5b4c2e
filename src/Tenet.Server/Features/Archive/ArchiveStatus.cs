using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Server.Messages;
using Tenet.Server.Threads;

namespace Tenet.Server.Features.Archive;

/// <summary>The state of the archive, for its loops, the metrics, the log and <c>tenetctl backup status</c>. Any thread.</summary>
internal sealed class ArchiveStatus
{
    private readonly LocalMember _member;
    private readonly string _place;
    private readonly Lock _lock = new();
    private readonly List<(ArchiveTrouble Kind, string Cause)> _troubles = [];
    private volatile ArchiveFacts _facts = new();
    private int _isLookWanted;
    private int _isWriteWanted;
    private int _lostCopies;
    private int _gaps;

    public ArchiveStatus(LocalMember member, string place)
    {
        _member = member;
        _place = place;
        MetricRegistry metrics = member.Metrics.Registry;
        metrics.Gauge("tenet_archive_writer", "1 if this member writes the archive: the leader, or a follower that stands in for it.", () => _facts.IsWriter ? 1 : 0);
        metrics.Gauge(
            "tenet_archive_failing",
            "1 while the writer cannot write entries or copies, has found damage or another cluster's objects, or has failed to restore.",
            () => _facts.IsWriter && Troubles.Any(static each => each.Kind.IsFailure) ? 1 : 0);
        metrics.Gauge("tenet_archive_revision", "The revision up to which the writer has filled the archive; 0 for other members.", () => _facts.Archived?.Revision ?? 0);
        metrics.Gauge(
            "tenet_archive_last_success_timestamp_seconds",
            "When the archive last had all that the writer had applied; 0 for other members.",
            () => _facts is { Archived: not null, CompleteAt: { } time } ? time.ToUnixTimeSeconds() : 0);
        metrics.Gauge(
            "tenet_archive_last_copy_timestamp_seconds", "The time of the archive's last copy of the database; 0 unless this member is the writer.", () => Seconds(_facts.Copy));
        metrics.Gauge(
            "tenet_archive_last_proof_timestamp_seconds",
            "When a restore from the archive last gave the hash of the live data; 0 unless this member is the writer.",
            () => Seconds(_facts.Proof));
    }

    public ArchiveFacts Facts => _facts;

    /// <summary>How often the last copy of the database has disappeared while this member was the writer.</summary>
    public int LostCopies => Volatile.Read(ref _lostCopies);

    /// <summary>How often this member, as the writer, has lost or lacked entries that the archive does not have.</summary>
    public int Gaps => Volatile.Read(ref _gaps);

    /// <summary>Wakes the writer of entries.</summary>
    public WakeSignal WriterSignal { get; } = new();

    /// <summary>Wakes the upkeep.</summary>
    public WakeSignal UpkeepSignal { get; } = new();

    /// <summary>What is wrong, the earliest first.</summary>
    public IReadOnlyList<(ArchiveTrouble Kind, string Cause)> Troubles
    {
        get
        {
            lock (_lock)
                return [.. _troubles];
        }
    }

    /// <summary>True while the archive may have two histories. A new copy would hide that from readers, and a deletion might hit the right one.</summary>
    public bool IsContested => Has(ArchiveTrouble.Rival) || Has(ArchiveTrouble.Fork);

    public void CountLostCopy() => Interlocked.Increment(ref _lostCopies);

    public void CountGap() => Interlocked.Increment(ref _gaps);

    /// <summary>Notes whether this member is the writer. What it knew in the other role is forgotten.</summary>
    public void SetWriter(bool isWriter)
    {
        lock (_lock)
        {
            if (_facts.IsWriter == isWriter)
                return;
            _facts = new ArchiveFacts { IsWriter = isWriter };
            _troubles.Clear();
        }

        RequestLook();
    }

    /// <summary>Changes the facts, unless this member is no longer the writer.</summary>
    public void Update(Func<ArchiveFacts, ArchiveFacts> change)
    {
        lock (_lock)
        {
            if (_facts.IsWriter)
                _facts = change(_facts);
        }
    }

    public bool Has(ArchiveTrouble kind) => Troubles.Any(each => each.Kind == kind);

    /// <summary>A trouble is logged once, and so is its end.</summary>
    public void Report(ArchiveTrouble kind, string cause)
    {
        lock (_lock)
        {
            int known = _troubles.FindIndex(each => each.Kind == kind);
            if (known >= 0)
            {
                _troubles[known] = (kind, cause);
                return;
            }

            _troubles.Add((kind, cause));
        }

        if (kind.IsFailure)
            _member.Log.Error(kind.Begins, new LogField("archive", _place), new LogField("error", cause));
        else
            _member.Log.Warn(kind.Begins, new LogField("archive", _place), new LogField("error", cause));
    }

    /// <summary>Reports a job that deletes. An object that a policy protects is no trouble: it goes in a later round, when the policy lets it.</summary>
    public void ReportDeletion(ArchiveTrouble kind, Exception failure)
    {
        if (failure is ImmutableObjectException)
            Clear(kind);
        else
            Report(kind, failure.Message);
    }

    public void Clear(ArchiveTrouble kind)
    {
        lock (_lock)
        {
            if (_troubles.RemoveAll(each => each.Kind == kind) == 0)
                return;
        }

        _member.Log.Info(kind.Ends, new LogField("archive", _place));
    }

    /// <summary>Has the upkeep begin a new round at once.</summary>
    public void RequestLook()
    {
        Volatile.Write(ref _isLookWanted, 1);
        UpkeepSignal.Set();
    }

    public bool TakeLookRequest() => Interlocked.Exchange(ref _isLookWanted, 0) == 1;

    /// <summary>Has the entries written at once.</summary>
    public void RequestWrite()
    {
        Volatile.Write(ref _isWriteWanted, 1);
        WriterSignal.Set();
    }

    public bool TakeWriteRequest() => Interlocked.Exchange(ref _isWriteWanted, 0) == 1;

    private static double Seconds(ArchivePoint? point) => point?.Time.ToUnixTimeSeconds() ?? 0;
}
