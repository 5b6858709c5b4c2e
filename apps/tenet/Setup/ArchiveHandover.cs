using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;

namespace Tenet.App.Setup;

/// <summary>Gives an archive to the cluster that <c>tenet init</c> makes, unless another has it. The former machines take a new timeline there as the order to stop.</summary>
/// <param name="archive">The archive.</param>
/// <param name="seen">What it had before the command decided anything.</param>
/// <param name="log">Tells the operator why the command waits.</param>
internal sealed class ArchiveHandover(ArchiveObjects archive, Timelines seen, ILog log)
{
    public bool IsAmbiguous => seen.Newest() is null;

    public bool Has(ulong cluster) => seen.Find(HexId.Text(cluster)) is not null;

    /// <exception cref="IOException">Another command was first.</exception>
    public async Task ReserveAsync(ulong cluster, CancellationToken cancellation)
    {
        if (await ReservationOf(cluster).TakeAsync(cancellation) is { } obstacle)
            throw new IOException($"{obstacle}. To be a member of that cluster, use 'tenet join'. For a second cluster with its data, use --copy");
    }

    public void Release(ulong cluster)
    {
        try
        {
            ReservationOf(cluster).Release();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warn($"the archive stays reserved for this machine: {failure.Message}");
        }
    }

    /// <param name="interval">The longest <c>--backup-interval</c> of the former members.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="IOException">A cluster writes, or nobody can tell.</exception>
    public async Task RequireNoWriterAsync(TimeSpan interval, CancellationToken cancellation)
    {
        TimeSpan time = WriterProbe.TimeFor(interval);
        log.Info($"watching the archive for {GoDuration.Format(time)}, in case its cluster still runs");
        if (await FindAsync(new WriterProbe(archive, seen, TimeProvider.System), time, cancellation) is { } cluster)
            throw new IOException($"the cluster {cluster} still writes to {archive.Store.Place}. To replace it, stop all its members first");
    }

    /// <summary>A signal ends only the wait, so that the probe leaves the archive as it was.</summary>
    private static async Task<string?> FindAsync(WriterProbe probe, TimeSpan time, CancellationToken cancellation)
    {
        using StopSignals signals = new();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<string?> finding = probe.FindAsync(time, ending.Token);
        await Task.WhenAny(finding, signals.Received);
        await ending.CancelAsync();
        try
        {
            return await finding;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            throw new IOException($"cannot tell whether a cluster still writes to the archive ({failure.Message}). If you have stopped all its members, add --assume-stopped", failure);
        }
    }

    private ArchiveReservation ReservationOf(ulong cluster) => new(archive, seen, HexId.Text(cluster));
}
