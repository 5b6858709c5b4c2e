using Tenet.Archive;
using Tenet.Foundation.Logging;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// Lets a follower archive the entries that the writer has skipped. A member that caught up by a snapshot has no earlier entries. If it leads before they
/// are archived, it begins a new chain after them.
/// </summary>
internal sealed class GapFiller(ArchiveContext archive)
{
    /// <summary>The follower keeps its log segments and does not stand in while it tries.</summary>
    private const int AttemptsMax = 5;

    private readonly EntryCopier _copier = new(archive);
    private int _attempts;

    /// <summary>Fills the gaps after an entry, as far as this member's log allows.</summary>
    /// <param name="archived">The last entry that this member knew to be archived; 0 after its start.</param>
    /// <param name="found">The objects that it has found after that entry. The listing may be partial.</param>
    /// <param name="cancellation">Ends the work.</param>
    /// <returns>False if it wants to try again.</returns>
    public bool Fill(ulong archived, ArchiveCatalog found, CancellationToken cancellation)
    {
        bool mayHaveGap = found.Holes.Any() || (archived > 0 && found.Entries[0].First > archived + 1);
        if (mayHaveGap && !TryFillAll(archived, cancellation) && ++_attempts < AttemptsMax)
            return false;
        _attempts = 0;
        return true;
    }

    private bool TryFillAll(ulong archived, CancellationToken cancellation)
    {
        try
        {
            ArchiveCatalog catalog = archive.ReadCatalog(cancellation);
            foreach ((ulong first, ulong last) in catalog.Holes.Where(hole => hole.Last > archived))
            {
                if (last >= archive.Marks.Latest.Point.Index)
                    return false;
                FillOne(catalog, first, last, cancellation);
            }

            return true;
        }
        catch (IOException failure)
        {
            archive.Member.Log.Warn("failed to archive entries that the leader does not have", archive.Field, new LogField("error", failure.Message));
            return false;
        }
    }

    private void FillOne(ArchiveCatalog catalog, ulong first, ulong last, CancellationToken cancellation)
    {
        // Within one chain an object was lost or has expired, which is the writer's business.
        (Likeness after, ArchiveTail next) = archive.OwnLog.Compare(archive.Objects, catalog.Entries.First(each => each.First == last + 1), cancellation);
        if (next.Chain.Origin != last + 1)
            return;
        (Likeness before, ArchiveTail tail) = archive.OwnLog.Compare(archive.Objects, catalog.Entries.First(each => each.Last.Index == first - 1), cancellation);
        bool isOwnHistory = (Likeness)Math.Max((int)before, (int)after) == Likeness.Same;

        // The two chains have different origins, so only an entry that both have shows that they are one history.
        if (isOwnHistory && _copier.TryContinueTo(tail, last + 1, cancellation))
            archive.Member.Log.Info("archived entries that the leader does not have", archive.Field, new LogField("first-index", first), new LogField("last-index", last));
    }
}
