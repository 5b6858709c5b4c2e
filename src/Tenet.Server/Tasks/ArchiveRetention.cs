using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;

namespace Tenet.Server.Tasks;

/// <summary>
/// Deletes the objects of an archive that no moment within the retention needs. A day has thousands of them, so they are deleted between the
/// writes of new entries. Belongs to the <see cref="ArchiveLoop"/>.
/// </summary>
internal sealed class ArchiveRetention(LocalMember member, IArchiveStore store, string cluster)
{
    // The oldest first, so that an interruption leaves no gap.
    private Queue<ObjectName> _expired = [];

    /// <summary>Finds all objects before the last copy of the database that is older than the retention.</summary>
    /// <param name="archivedIndex">The last entry that this member has archived.</param>
    public void FindExpired(ulong archivedIndex) => WarnIfFails(() =>
    {
        Forget();
        TimeSpan retention = member.Options.ArchiveRetention;
        if (retention <= TimeSpan.Zero)
            return;
        ArchiveCatalog catalog = ArchiveCatalog.Read(store, cluster, member.StoppingToken);

        // Somebody else writes too. The next look at the archive tells who.
        if (catalog.Tail?.Last.Index != archivedIndex)
            return;

        // The clock may be wrong, so the copies of as many days as the retention has stay in any case. Days without a copy do not count.
        TimeSpan day = member.Options.ArchiveCopyInterval;
        IEnumerable<ObjectName> older = catalog.Bases.GroupBy(each => each.Last.Time.UtcTicks / day.Ticks).SkipLast((int)Math.Ceiling(retention / day)).SelectMany(static copies => copies);
        DateTimeOffset oldest = member.Clock.GetUtcNow() - retention;
        if (older.OrderBy(static each => each.Last.Index).LastOrDefault(each => each.Last.Time <= oldest) is not { } kept)
            return;

        // The copies of an idle cluster all have the same index.
        IEnumerable<ObjectName> entries = catalog.Entries.Where(each => each.Last.Index < kept.Last.Index);
        _expired = new(catalog.Bases.TakeWhile(each => each != kept).Concat(entries).OrderBy(static each => each.Last.Index));
    });

    /// <summary>Deletes until a timestamp. Two objects go even if there is no time, so that they go faster than new ones come.</summary>
    public void DeleteExpired(long until) => WarnIfFails(() =>
    {
        for (int deleted = 0; _expired.Count > 0 && (deleted < 2 || member.Clock.GetTimestamp() < until); deleted++)
            store.Delete(_expired.Dequeue().ToString(), member.StoppingToken);
    });

    /// <summary>Leaves the remaining objects until the next copy of the database has been written.</summary>
    public void Forget() => _expired.Clear();

    private void WarnIfFails(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or OutOfMemoryException))
        {
            Forget();
            member.Log.Warn("failed to delete old objects of the archive", new LogField("archive", store.Place), new LogField("error", failure.Message));
        }
    }
}
