using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;

namespace Tenet.App.Setup;

/// <summary>Gives an archive to a cluster, unless another has it.</summary>
/// <param name="archive">The archive.</param>
/// <param name="seen">What it had before the command decided anything.</param>
/// <param name="log">Tells the operator why the command waits.</param>
internal sealed class ArchiveHandover(ArchiveObjects archive, Timelines seen, ILog log)
{
    public Timelines Seen => seen;

    public static ArchiveHandover Read(IArchiveStore store, ILog log, CancellationToken cancellation)
    {
        try
        {
            return new(new ArchiveObjects(store), Timelines.Read(new ArchiveObjects(store), cancellation), log);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new Refusal.ArchiveUnusable(ArchiveAccess.Explain(store, failure)).ToException();
        }
    }

    public ArchiveReservation ReservationOf(ulong cluster) => new(archive, seen, HexId.Text(cluster));

    /// <param name="cluster">The cluster that gets the archive.</param>
    /// <param name="isPassed">True for the clusters whose reservations do not count.</param>
    /// <param name="cancellation">Ends the attempts.</param>
    public async Task ReserveAsync(ulong cluster, Func<string, bool> isPassed, CancellationToken cancellation)
    {
        try
        {
            if (await ReservationOf(cluster).TakeAsync(isPassed, cancellation) is { } obstacle)
                throw new Refusal.Reserved(obstacle, IsRestored: seen.All.Count > 0).ToException();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new Refusal.ArchiveUnusable(ArchiveAccess.Explain(archive.Store, failure), IsRestored: seen.All.Count > 0).ToException();
        }
    }

    /// <summary>Deletes the reservations of these clusters, if the store allows that.</summary>
    public void Release(Func<string, bool> isOver)
    {
        try
        {
            ReservationOf(0).Release(isOver);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warn($"a reservation may stay in the archive, and --take-archive gets past it: {failure.Message}");
        }
    }

    /// <summary>Brings back what the search of a killed command has set aside.</summary>
    public void PutBack() => new WriterProbe(archive, seen, TimeProvider.System).PutBack();

    /// <param name="interval">The longest <c>--backup-interval</c> of the former members.</param>
    /// <param name="onlyReads">True for an archive that is not reserved. An idle writer does not show then.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task RequireNoWriterAsync(TimeSpan interval, bool onlyReads, CancellationToken cancellation)
    {
        TimeSpan time = WriterProbe.TimeFor(interval);
        log.Info($"watching the archive for {GoDuration.Format(time)}, in case its cluster still runs");
        try
        {
            if (await new WriterProbe(archive, seen, TimeProvider.System) { OnlyReads = onlyReads }.FindAsync(time, cancellation) is { } cluster)
                throw new Refusal.StillWrites(cluster, archive.Store.Place).ToException();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new Refusal.CannotWatch(failure.Message).ToException();
        }
    }
}
