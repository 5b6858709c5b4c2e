using Tenet.Archive;

namespace Tenet.Simulation.Planted;

/// <summary>Readers join objects by their indexes alone: they see no chain, and of two objects with the same entry only the first.</summary>
internal sealed class HistoriesJoinedByIndex : PlantedBug
{
    public override ArchiveObjects ShowToReaders(ArchiveObjects archive)
    {
        ArchiveObjects shown = ForgedEntries.CopyOf(archive);
        foreach (Timeline timeline in Timelines.Read(shown, default).All)
        {
            ulong position = 0;
            foreach (ObjectName name in timeline.Catalog.Entries)
            {
                if (name.Last.Index <= position)
                    shown.Store.Delete(name.ToString(), default);
                else
                    ForgedEntries.Rewrite(shown, name, Math.Max(name.First, position + 1), static header => header with { Chain = null });
                position = Math.Max(position, name.Last.Index);
            }
        }

        return shown;
    }
}

/// <summary>Readers take times for an order. A copy from a clock that was behind is the oldest one to them, and all that they restore by time starts from it.</summary>
internal sealed class TimeTrustedAsOrder : PlantedBug
{
    public override ArchiveObjects ShowToReaders(ArchiveObjects archive)
    {
        ArchiveObjects shown = ForgedEntries.CopyOf(archive);
        foreach (ArchiveCatalog catalog in Timelines.Read(shown, default).All.Select(static timeline => timeline.Catalog))
        {
            if (catalog.Bases.MinBy(static copy => copy.Last.Time) is not { } oldest || oldest.Last.Index == catalog.Bases[0].Last.Index)
                continue;

            // The earlier objects stay in the list, but get the time of that copy, so that the times rise again.
            foreach (ObjectName name in catalog.Entries.Where(name => name.Last.Index <= oldest.Last.Index))
                ForgedEntries.Backdate(shown, name, oldest.Last.Time);
            foreach (ObjectName name in catalog.Entries.Where(name => name.Last.Index > oldest.Last.Index))
                ForgedEntries.Rewrite(shown, name, name.First, static header => header with { Untimed = [] });
        }

        return shown;
    }
}
