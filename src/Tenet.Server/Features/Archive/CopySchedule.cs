using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Server.Messages;
using Tenet.Server.Threads;

namespace Tenet.Server.Features.Archive;

/// <summary>When to copy the database: on demand, at once if the latest state cannot be restored, and otherwise each day or after many entries.</summary>
internal sealed class CopySchedule(ArchiveContext archive, Completions completions, DatabaseCopier copier)
{
    /// <summary>An early copy needs one entry for this many bytes of the database, so copies take about as much space as the entries at most.</summary>
    private const int CopyBytesPerEntry = 100;

    private readonly LocalMember _member = archive.Member;
    private readonly ArchiveStatus _status = archive.Status;
    private readonly Backoff _afterFailure = new(archive.Member.Clock, archive.Period, archive.LookInterval) { Forgets = true };

    // A store that damages whatever it gets must not be filled with copies.
    private readonly Backoff _afterDamage = new(archive.Member.Clock, archive.LookInterval, archive.Member.Options.ArchiveCopyInterval) { Forgets = true };

    // All callers that wait for the next copy share a result, so there are at most two.
    private TaskCompletionSource<ArchivedCopy>? _demand;
    private TaskCompletionSource<ArchivedCopy>? _served;

    /// <summary>True if somebody waits for a copy that has not begun.</summary>
    public bool IsDemanded => Volatile.Read(ref _demand) is not null;

    /// <summary>Asks for a copy with all that has been applied. Any thread.</summary>
    public Task<ArchivedCopy> DemandAsync()
    {
        TaskCompletionSource<ArchivedCopy> fresh = completions.New<ArchivedCopy>();
        Task<ArchivedCopy> copy = (Interlocked.CompareExchange(ref _demand, fresh, null) ?? fresh).Task;
        _status.UpkeepSignal.Set();
        return copy;
    }

    /// <summary>True if a copy cannot wait until the archive has been read back.</summary>
    public bool IsUrgent(ArchiveCatalog catalog) => IsDemanded || (MayCopy && (catalog.Bases.Count == 0 || IsDamaged));

    /// <summary>A restore applies all entries after the last copy, so a busy cluster needs more than one a day.</summary>
    public bool IsDue(ArchiveCatalog catalog)
    {
        if (IsUrgent(catalog))
            return true;
        if (!MayCopy || archive.Newest(catalog.Bases) is not { } newest)
            return false;
        ulong entriesMax = Math.Max(_member.Options.ArchiveCopyEntries, (ulong)copier.Size / CopyBytesPerEntry);
        return archive.AgeOf(newest) > _member.Options.ArchiveCopyInterval || _status.Facts.Tail?.Last.Index > newest.Last.Index + entriesMax || _status.Has(ArchiveTrouble.Copy);
    }

    /// <summary>Makes a copy.</summary>
    /// <returns>The pauses between its steps.</returns>
    public IEnumerable<TimeSpan> Copy()
    {
        _served = Interlocked.Exchange(ref _demand, null);
        return copier.Copy(Copied);
    }

    public void Failed(Exception failure)
    {
        _afterFailure.Wait();
        _status.Report(ArchiveTrouble.Copy, failure.Message);
        Interlocked.Exchange(ref _served, null)?.TrySetException(failure);
    }

    /// <summary>Tells those who wait that there will be no copy.</summary>
    public void Refuse(string reason)
    {
        Interlocked.Exchange(ref _served, null)?.TrySetException(new IOException(reason));
        Interlocked.Exchange(ref _demand, null)?.TrySetException(new IOException(reason));
    }

    private bool MayCopy => _afterFailure.IsDue && !_status.IsContested && _status.Facts.Tail is not null;

    private bool IsDamaged => _status.Has(ArchiveTrouble.Damage) && _afterDamage.IsDue;

    private void Copied(ArchivedCopy copy)
    {
        _afterFailure.Reset();
        if (_status.Has(ArchiveTrouble.Damage))
            _afterDamage.Wait();
        _status.Update(facts => facts with { Copy = copy.Point, Oldest = facts.Oldest ?? copy.Point });
        _status.Clear(ArchiveTrouble.Copy);
        _status.Clear(ArchiveTrouble.Damage);
        Interlocked.Exchange(ref _served, null)?.TrySetResult(copy);
    }
}
