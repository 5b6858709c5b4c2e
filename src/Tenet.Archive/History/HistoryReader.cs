namespace Tenet.Archive;

/// <summary>Reads the entries of a restore: each once, in order, and only if all objects that have them agree.</summary>
/// <param name="archive">The archive.</param>
/// <param name="way">What to read.</param>
/// <param name="fetchesAhead">True to download the next objects on other threads.</param>
internal sealed class HistoryReader(ArchiveObjects archive, RestoreWay way, bool fetchesAhead)
{
    /// <summary>
    /// The entries after the copy of the database up to <see cref="RestoreWay.Last"/>, each followed by its mark if it has one, and then the next mark. They
    /// are certain only at the end.
    /// </summary>
    /// <param name="copy">The header of the copy.</param>
    /// <param name="cancellation">Ends the reading.</param>
    /// <exception cref="ArchiveForkException">The objects have two histories.</exception>
    /// <exception cref="IOException">An object that is needed is damaged or cannot be read.</exception>
    public IEnumerable<ArchivedItem> Read(ObjectHeader copy, CancellationToken cancellation)
    {
        HistoryCheck check = new([way.Base, .. way.Entries], way.Last);
        check.AddCopy(way.Base, copy);
        ulong position = way.Base.Last.Index;
        IOException? unreadLink = null;
        using FetchAhead objects = new(archive, way.Entries, fetchesAhead, cancellation);
        foreach (ObjectName name in way.Entries)
        {
            if (Math.Min(name.Last.Index, way.Last) <= position)
            {
                if (Compare(check, objects, name, cancellation) is { } failure && name.Last.Index == position)
                    unreadLink = failure;
                continue;
            }

            using ArchiveObject content = objects.OpenNext();
            if (name.First > position && !Continues(check, name, content.Header, position, copy))
            {
                content.Finish();
                continue;
            }

            foreach (ArchivedItem item in check.Read(name, content, cancellation).Where(item => IsWanted(item, position)))
                yield return item;
            position = name.Last.Index;
            unreadLink = null;
        }

        // The failure names the store as its path, because a second attempt without that object would end at the same entry.
        if (position < way.Last && unreadLink is not null)
            throw new UnreadableObjectException(archive.Store.Place, $"an object is needed to go on after entry {position}: {unreadLink.Message}", unreadLink.InnerException);
        if (position < way.Last)
            throw new ArchiveException($"the archive cannot show that what follows entry {position} belongs to the same history. Up to there it can be restored with --to-index");
    }

    /// <summary>Compares the digests of the objects that have an entry.</summary>
    /// <exception cref="Foundation.CorruptionException">One of them is damaged.</exception>
    public void Verify(ulong index, CancellationToken cancellation)
    {
        foreach (ObjectName name in way.Entries.Where(each => each.First <= index && each.Last.Index >= index))
        {
            using ArchiveObject content = archive.Open(name, cancellation);
            content.Finish();
        }
    }

    /// <summary>Reads an object whose entries are all known. It can contradict them, or link them to the chain of the next object.</summary>
    /// <returns>Why it cannot be read; null if it was.</returns>
    private static IOException? Compare(HistoryCheck check, FetchAhead objects, ObjectName name, CancellationToken cancellation)
    {
        try
        {
            using ArchiveObject content = objects.OpenNext();
            _ = check.Read(name, content, cancellation).Count();
            return null;
        }
        catch (IOException failure) when (UnreadableObjectException.Blames(failure, name))
        {
            // If it is of another history, the chain still keeps the two apart.
            return failure;
        }
    }

    private bool IsWanted(in ArchivedItem item, ulong position) => item.IsMark ? item.Mark.Point.Index > position : item.Entry.Index > position && item.Entry.Index <= way.Last;

    /// <summary>True if an object that overlaps nothing before it is the continuation. For what older releases wrote, its position has to do.</summary>
    private bool Continues(HistoryCheck check, ObjectName name, ObjectHeader header, ulong position, ObjectHeader copy)
    {
        if (name.First != position + 1)
            return false;
        if (header.Chain is null || header.Previous is not null)
            return true;
        return check.Continues(name, header.Chain) || (position == way.Base.Last.Index && copy.Chain is null);
    }
}
