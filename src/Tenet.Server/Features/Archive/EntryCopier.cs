using Tenet.Archive;
using Tenet.Wal.Reading;

namespace Tenet.Server.Features.Archive;

/// <summary>How to copy entries: from this member's log into objects, with their marks and their chain.</summary>
internal sealed class EntryCopier(ArchiveContext archive)
{
    /// <summary>What has piled up goes into several objects, so that a failure does not undo all of it.</summary>
    private const ulong EntriesMax = 250_000;

    /// <summary>The rests of a write take at most this share of a period, so that it ends within the interval.</summary>
    private const double RestShare = 0.05;

    /// <summary>Begins a new chain with the latest entry. The next writer compares that with its log.</summary>
    /// <returns>Null if the log does not have it.</returns>
    public ArchiveTail? Begin(CancellationToken cancellation)
    {
        ArchivePoint latest = archive.Marks.Latest.Point;
        return Write(latest.Index, new ObjectHeader { Chain = ChainHash.Before(latest.Index) }, [new ArchiveMark(latest, IsTimed: false)], cancellation);
    }

    /// <summary>Writes the next object. There must be entries after the tail.</summary>
    /// <returns>The new tail; null if the log lacks some of the entries.</returns>
    public ArchiveTail? Continue(ArchiveTail tail, CancellationToken cancellation) => Continue(tail, ulong.MaxValue, cancellation);

    /// <summary>Writes objects up to the first mark at or after an applied entry.</summary>
    /// <returns>False if the log lacks some of the entries.</returns>
    public bool TryContinueTo(ArchiveTail tail, ulong index, CancellationToken cancellation)
    {
        ArchiveTail? reached = tail;
        while (reached is not null && reached.Last.Index < index)
            reached = Continue(reached, index, cancellation);
        return reached is not null;
    }

    /// <summary>
    /// Writes exactly the entries between two objects again, so the objects around them keep their marks. Marks that this member no longer has are recorded as
    /// unknown. Nothing is written unless the log leads from the chain of the one object to that of the other.
    /// </summary>
    /// <returns>False if it cannot be done.</returns>
    public bool TryMend(ObjectName before, ObjectName after, CancellationToken cancellation)
    {
        if (archive.OwnLog.Find(before.Last.Index + 1, after.First - 1) is null || after.First > archive.Marks.Latest.Point.Index + 1)
            return false;
        ChainHash start = archive.OwnLog.Compare(archive.Objects, before, cancellation).Tail.Chain;
        using ArchiveObject next = archive.Objects.Open(after, cancellation);
        next.Finish();
        if (next.Header is not { After: { } end, Chain: { } chain } || archive.OwnLog.Extend(start, before.Last.Index, end.Index) != chain)
            return false;
        IReadOnlyList<ArchiveMark> known = archive.Marks.After(before.Last.Index);
        ArchiveMark[] marks = [.. known.TakeWhile(mark => mark.Point.Index < end.Index), known.First(mark => mark.Point.Index >= end.Index) with { Point = end }];
        return Write(before.Last.Index + 1, new ObjectHeader { Chain = start, After = before.Last }, marks, cancellation) is not null;
    }

    private ArchiveTail? Continue(ArchiveTail tail, ulong upTo, CancellationToken cancellation)
    {
        ulong end = Math.Min(upTo, tail.Last.Index + EntriesMax);
        ArchiveMark[] marks = [.. archive.Marks.After(tail.Last.Index).TakeWhile((mark, number) => number == 0 || mark.Point.Index <= end)];
        return Write(tail.Last.Index + 1, new ObjectHeader { Chain = tail.Chain, After = tail.Last, Previous = tail.Link }, marks, cancellation);
    }

    private ArchiveTail? Write(ulong first, ObjectHeader header, ArchiveMark[] marks, CancellationToken cancellation)
    {
        ObjectName name = new(archive.Cluster, ObjectKind.Log, first, marks[^1].Point);
        EntryRange? entries = archive.OwnLog.Find(first, name.Last.Index);
        Pace pace = new(archive.Member, archive.Period * RestShare);
        return entries is null ? null : new ArchiveTail(name, OwnLog.Write(archive.Objects, name, header, entries, marks, pace, cancellation));
    }
}
