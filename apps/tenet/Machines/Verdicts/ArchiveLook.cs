using Tenet.Archive;
using Tenet.Foundation.Text;

namespace Tenet.App.Machines;

/// <summary>Finds out whether a restored cluster has continued this machine's archive. A replica of the archive may have the same URL, so only a look tells.</summary>
internal sealed class ArchiveLook(IArchiveStore? archive, TimeProvider clock)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Recent<ulong, bool> _found = new(clock, TimeSpan.FromSeconds(10));
    private Task _looking = Task.CompletedTask;

    /// <summary>A share may hang, so there is one look at a time. A late result is for the next round.</summary>
    /// <returns>False also if the archive cannot be read.</returns>
    public async Task<bool> HasTimelineAsync(ulong cluster)
    {
        lock (_lock)
        {
            if (archive is not null && _looking.IsCompleted && !_found.All.ContainsKey(cluster))
                _looking = Task.Run(() => _found.Note(cluster, archive.List($"{HexId.Text(cluster)}/timeline/", CancellationToken.None).Count > 0));
        }

        await _looking.WaitAsync(WaitMax, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _found.All.GetValueOrDefault(cluster);
    }
}
