using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// When to do all that is not a write of entries. The writer makes a round every ten minutes: it deletes, reads back, copies, merges and proves. Each job comes
/// in small steps with rests between them, so clients keep the CPU and the disk. It has its own thread, so entries never wait for it.
/// </summary>
internal sealed class ArchiveUpkeep : ITurn
{
    private const int TurnStepsMax = 64;

    /// <summary>The place in a round at which a copy on demand is made.</summary>
    private const int UrgentCopyJob = 2;

    private static readonly TimeSpan TroubledInterval = TimeSpan.FromMinutes(1);

    private readonly ArchiveContext _archive;
    private readonly LocalMember _member;
    private readonly ArchiveStatus _status;
    private readonly CopySchedule _copies;
    private readonly ArchiveProof _proof;
    private readonly ArchiveReadBack _readBack;
    private readonly Job[] _round;
    private readonly Action[] _tidyings;
    private readonly Lock _turn = new();
    private ArchiveCatalog? _catalog;
    private IEnumerator<TimeSpan>? _steps;
    private int _job;
    private long _wakeAt;
    private TimeSpan _roundEndedAt;
    private bool _isTidy;
    private bool _isCopying;

    public ArchiveUpkeep(ArchiveContext archive, CopySchedule copies, ArchiveProof proof, Action[] tidyings)
    {
        (_archive, _member, _status) = (archive, archive.Member, archive.Status);
        (_copies, _proof, _tidyings) = (copies, proof, tidyings);
        _readBack = new ArchiveReadBack(archive);
        ArchiveRetention retention = new(archive);
        ArchiveMerge merge = new(archive, _readBack);
        _round =
        [
            new(_ => List(), ListFailed),
            new(_readBack.FindHoles, Reporter(ArchiveTrouble.ReadBack)),
            new(catalog => _copies.IsUrgent(catalog) ? Copy() : [], _copies.Failed),
            new(retention.Expire, failure => _status.ReportDeletion(ArchiveTrouble.Expiry, failure)),
            new(_readBack.Read, failure => _readBack.Failed(_catalog!, failure)),
            new(catalog => _copies.IsDue(catalog) ? Copy() : [], _copies.Failed),
            new(merge.Run, merge.Failed),
            new(_proof.Run, _proof.Failed),
        ];
        _job = _round.Length;
        _wakeAt = _member.Clock.GetTimestamp();
    }

    public string Name => "archive upkeep";

    public long WakeAt => _wakeAt;

    private bool IsInRound => _job < _round.Length;

    public bool RunTurn()
    {
        lock (_turn)
            return !_member.StoppingToken.IsCancellationRequested ? Turn() : Pause();
    }

    /// <summary>Ends the present job, after the last turn. A turn that hangs in the store does so itself if it ever returns.</summary>
    public void Close()
    {
        if (!_turn.TryEnter())
            return;
        Pause();
        _turn.Exit();
    }

    private bool Turn()
    {
        Tidy();
        if (_status.Facts is not { IsWriter: true, IsOwn: true })
            return Pause();

        // A copy that waits for its commit is not interrupted. What has asked for a round waits until it is done.
        if (!_isCopying && (_status.TakeLookRequest() || (_copies.IsDemanded && _job > UrgentCopyJob)))
            BeginRound();
        else if (_member.Clock.GetTimestamp() < _wakeAt)
            return false;
        else if (!IsInRound && IsRoundDue())
            BeginRound();
        bool hasWork = IsInRound;
        _wakeAt = _member.Clock.GetTimestamp() + _member.Clock.TimestampsOf(hasWork ? Work() : _archive.Period);
        if (_member.StoppingToken.IsCancellationRequested)
            Pause();
        return hasWork;
    }

    private bool Pause()
    {
        EndJob();
        (_job, _catalog, _wakeAt) = (_round.Length, null, long.MaxValue);
        _readBack.Forget();
        _copies.Refuse("this member does not write the archive now; tenetctl backup status says why");
        return false;
    }

    private bool IsRoundDue()
    {
        bool isTroubled = _catalog is null || _status.Troubles.Count > 0;
        TimeSpan interval = isTroubled && TroubledInterval < _archive.LookInterval ? TroubledInterval : _archive.LookInterval;
        if (_member.Now - _roundEndedAt >= interval)
            return true;
        return _catalog is null ? !_status.Has(ArchiveTrouble.Write) : _copies.IsDue(_catalog) || LacksCopy(_catalog);
    }

    /// <summary>Everything depends on the last copy, so its name is looked for in each period.</summary>
    private bool LacksCopy(ArchiveCatalog catalog)
    {
        try
        {
            return _archive.Newest(catalog.Bases) is { } newest && _status.Troubles.Count == 0 && !_archive.Objects.List(newest.ToString(), _member.StoppingToken).Any();
        }
        catch (Exception failure) when (ArchiveTrouble.IsSurvivable(failure))
        {
            // The writer of entries reports a store that does not answer.
            return false;
        }
    }

    private void BeginRound()
    {
        EndJob();
        _job = 0;
    }

    /// <returns>The rest until the next turn.</returns>
    private TimeSpan Work()
    {
        TimeSpan began = _member.Now;
        TimeSpan pause = TimeSpan.Zero;
        for (int steps = 0; IsInRound && pause == TimeSpan.Zero && steps < TurnStepsMax && _member.Now - began < Pace.Slice; steps++)
            pause = Step();
        if (IsInRound)
            return pause + Pace.RestAfter(_member.Now - began);
        _roundEndedAt = _member.Now;
        return _archive.Period;
    }

    private TimeSpan Step()
    {
        Job job = _round[_job];
        try
        {
            _steps ??= job.Steps(_catalog!).GetEnumerator();
            if (_steps.MoveNext())
                return _steps.Current;
        }
        catch (Exception failure) when (ArchiveTrouble.IsSurvivable(failure))
        {
            Guarded(() => job.Failed(failure));
        }

        EndJob();
        _job = _catalog is null ? _round.Length : _job + 1;
        return TimeSpan.Zero;
    }

    private void EndJob()
    {
        Guarded(() => _steps?.Dispose(), evenIfStopping: true);
        (_steps, _isCopying) = (null, false);
    }

    private IEnumerable<TimeSpan> List()
    {
        (ArchiveTail? tail, ArchivePoint? known) = (_status.Facts.Tail, _status.Facts.Copy);
        ArchiveCatalog catalog = _catalog = _archive.ReadCatalog(_member.StoppingToken);
        if (known is { } last && !catalog.Bases.Any(each => each.Last.Index >= last.Index))
        {
            _status.CountLostCopy();
            _status.Report(ArchiveTrouble.Damage, $"its last copy, {last}, has disappeared. tenetutl backup list shows what can still be restored");
        }

        ArchivePoint? copy = _archive.Newest(catalog.Bases)?.Last;
        RestoreWindow? window = catalog.Windows() is [.., var latest] && !(latest.To.Index < tail?.Last.Index) ? latest : null;
        _status.Update(facts => facts with { Copy = copy, Oldest = window?.From, Proof = _archive.Newest(catalog.Proofs)?.Last });

        // A person has removed the rival's objects, or has asked for a copy that they do not reach.
        if (_status.Facts.Rival is { } rival && (!catalog.Entries.Contains(rival) || rival.Last.Index < copy?.Index))
            _status.Clear(ArchiveTrouble.Rival);
        yield break;
    }

    private void ListFailed(Exception failure)
    {
        _catalog = null;
        _copies.Refuse(failure.Message);
        if (!_status.Has(ArchiveTrouble.Write))
            _status.Report(ArchiveTrouble.ReadBack, failure.Message);
    }

    private IEnumerable<TimeSpan> Copy()
    {
        _isCopying = true;
        bool wasDamaged = _status.Has(ArchiveTrouble.Damage);
        foreach (TimeSpan pause in _copies.Copy())
            yield return pause;
        if (wasDamaged)
            _proof.Expedite();

        // The jobs of the round begin again, with the new copy in their list.
        _status.RequestLook();
        _catalog = null;
    }

    /// <summary>Deletes what a crash has left of a restore.</summary>
    private void Tidy()
    {
        if (!_isTidy)
            Array.ForEach(_tidyings, tidy => Guarded(tidy));
        _isTidy = true;
    }

    private Action<Exception> Reporter(ArchiveTrouble trouble) => failure => _status.Report(trouble, failure.Message);

    /// <summary>Whatever a store or a disk throws here, the member goes on serving. What fails because the member stops is no news.</summary>
    private void Guarded(Action action, bool evenIfStopping = false)
    {
        try
        {
            if (evenIfStopping || !_member.StoppingToken.IsCancellationRequested)
                action();
        }
        catch (Exception failure) when (ArchiveTrouble.IsSurvivable(failure))
        {
            _status.Report(ArchiveTrouble.ReadBack, failure.Message);
        }
    }

    /// <summary>A part of a round.</summary>
    /// <param name="Steps">Does the work, and gives the least pause after each step.</param>
    /// <param name="Failed">Deals with a failure. The round goes on with the next job.</param>
    private sealed record Job(Func<ArchiveCatalog, IEnumerable<TimeSpan>> Steps, Action<Exception> Failed);
}
