using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// When to write entries: in each period, once more after the lead is lost, and when the member stops. <see cref="ArchiveRole"/> and
/// <see cref="ArchiveClaim"/> say whether it may, and <see cref="EntryCopier"/> does it.
/// </summary>
internal sealed class ArchiveLoop(ArchiveContext archive, IEngineView state, IHealing healing, IFileSystem files, ArchiveRole role) : ITurn
{
    /// <summary>Says that there will be a gap, unless a follower fills it.</summary>
    public const string BeginsAnew = "the log has no longer all entries that the archive lacks; archiving the database anew";

    private const long Idle = long.MaxValue;

    private readonly LocalMember _member = archive.Member;
    private readonly ArchiveStatus _status = archive.Status;
    private readonly ArchiveClaim _claim = new(archive, state, files);
    private readonly EntryCopier _copier = new(archive);
    private readonly long _period = archive.Member.Clock.TimestampsOf(archive.Period);

    // A turn that hangs in the store is left behind at a stop. The last write must not run beside it.
    private readonly Lock _turn = new();
    private long _nextAt = archive.Member.Clock.GetTimestamp() + archive.Member.Clock.TimestampsOf(archive.Period);
    private long _writingSince = Idle;
    private ulong _gapAfter;

    public string Name => "archive";

    public long WakeAt => _nextAt;

    /// <summary>How long the present write has taken; zero if there is none. Any thread.</summary>
    public TimeSpan WritingFor => Volatile.Read(ref _writingSince) is not Idle and long since ? _member.Clock.GetElapsedTime(since) : TimeSpan.Zero;

    public bool RunTurn()
    {
        long now = _member.Clock.GetTimestamp();
        if (!_status.TakeWriteRequest() && now < _nextAt)
            return false;
        _nextAt = now + _period;
        lock (_turn)
            Run(role.NextDuty(), now);
        return true;
    }

    /// <summary>The last write, after the member has applied its last entry. Any member does it: nobody can tell whether the leader goes on.</summary>
    /// <returns>The end of the archive; null if this member has nothing to add to it.</returns>
    /// <exception cref="IOException">The entries were not archived.</exception>
    public ArchiveTail? WriteLast(CancellationToken cancellation)
    {
        lock (_turn)
        {
            ArchiveDuty duty = role.NextDuty();
            if (!healing.Serves || (duty == ArchiveDuty.Observe && archive.Marks.Latest.Point.Index <= role.ArchivedIndex))
                return null;
            if (duty != ArchiveDuty.Write)
                _claim.Forget();
            return TryWrite(mayBegin: duty != ArchiveDuty.Observe, cancellation) ? _claim.Tail : null;
        }
    }

    private void Run(ArchiveDuty duty, long began)
    {
        // Others may have written while this member was not the writer, or since it has been.
        if (duty != ArchiveDuty.Write || !_status.Facts.IsWriter)
            _claim.Forget();
        _status.SetWriter(duty == ArchiveDuty.Write);
        ArchiveTrouble trouble = duty == ArchiveDuty.Observe ? ArchiveTrouble.Observation : ArchiveTrouble.Write;
        try
        {
            if (duty == ArchiveDuty.Observe)
                role.Observe(_member.StoppingToken);
            else if (duty == ArchiveDuty.Finish)
                Finish();
            else if (!TryWriteAsWriter(began))
                return;
            _status.Clear(trouble);
        }
        catch (OperationCanceledException) when (_member.StoppingToken.IsCancellationRequested)
        {
            // The last write follows.
        }
        catch (Exception failure) when (ArchiveTrouble.IsSurvivable(failure))
        {
            // An earlier write has arrived although it failed, and cannot be replaced. The next turn finds it, and continues it.
            if (failure is ImmutableObjectException)
                _claim.Forget();
            _status.Report(trouble, failure.Message);
            _nextAt = _member.Clock.GetTimestamp() + _period;
        }
        finally
        {
            Volatile.Write(ref _writingSince, Idle);
        }
    }

    private void Finish()
    {
        TryWrite(mayBegin: false, _member.StoppingToken);
        role.Finished();
    }

    private bool TryWriteAsWriter(long began)
    {
        Volatile.Write(ref _writingSince, began);
        DateTimeOffset time = _member.Clock.GetUtcNow();
        bool hasWritten = TryWrite(mayBegin: true, _member.StoppingToken);

        // The glance follows the write, so that it does not delay it.
        if (!hasWritten || _claim.Glance(_member.StoppingToken))
            role.StepBack();
        if (hasWritten)
            _status.Update(facts => facts with { CompleteAt = time, Tail = _claim.Tail });
        return hasWritten;
    }

    /// <summary>Archives all that the member has applied.</summary>
    /// <param name="mayBegin">True if a new chain may begin, which is of no use without a copy of the database.</param>
    /// <param name="cancellation">Ends the write.</param>
    /// <returns>False if the archive is ahead of this member.</returns>
    private bool TryWrite(bool mayBegin, CancellationToken cancellation)
    {
        ulong applied = archive.Marks.Latest.Point.Index;
        bool isJustConfirmed = !_claim.IsConfirmed;
        if (applied == 0 || (isJustConfirmed && !TryConfirm(cancellation)))
            return false;
        while (_claim.Tail is not { } tail || tail.Last.Index < applied)
        {
            ArchiveTail? next = _claim.Tail is { } last ? _copier.Continue(last, cancellation) : null;
            if (next is null && !isJustConfirmed)
            {
                // Another member may have written what this one's log lacks.
                _claim.Forget();
                return TryWrite(mayBegin, cancellation);
            }

            if (next is null && !mayBegin)
                throw new IOException("the archive is empty, or ends before the log of this member begins");
            Advance(next ?? Begin(cancellation));
        }

        role.Archived(_claim.Tail.Last.Index);
        return true;
    }

    private bool TryConfirm(CancellationToken cancellation)
    {
        try
        {
            return _claim.TryConfirm(cancellation);
        }
        finally
        {
            _status.Update(facts => facts with { IsOwn = _claim.IsConfirmed, Tail = _claim.Tail });
            _status.RequestLook();
        }
    }

    private ArchiveTail Begin(CancellationToken cancellation)
    {
        // Said first, because an upload that fails for its writer may still arrive.
        if (_claim.Tail is { } lost && lost.Last.Index != _gapAfter)
        {
            _gapAfter = lost.Last.Index;
            _status.CountGap();
            _member.Log.Warn(BeginsAnew, archive.Field, new LogField("archived-revision", lost.Last.Revision));
        }

        ArchiveTail begun = _copier.Begin(cancellation) ?? throw new IOException("the log of this member does not have its latest entry");
        _status.Update(facts => facts with { Tail = begun, Oldest = null });
        _status.RequestLook();
        return begun;
    }

    private void Advance(ArchiveTail tail)
    {
        _claim.Advance(tail);
        _status.Update(facts => facts with { Tail = tail });
    }
}
