using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;

namespace Tenet.Simulation.Planted;

/// <summary>Lets planted bugs take objects with entries apart, and write others with valid digests.</summary>
internal static class ForgedEntries
{
    /// <summary>Null if the object is damaged.</summary>
    public static (ObjectHeader Header, List<ArchivedItem> Items)? Read(ObjectName name, Func<ArchiveObject> open)
    {
        try
        {
            using ArchiveObject content = open();
            return (content.Header, [.. EntriesObject.Read(content, name, default)]);
        }
        catch (IOException)
        {
            return null;
        }
    }

    public static void Write(Stream target, ObjectName name, ObjectHeader header, ArchiveKeys keys, IEnumerable<ArchivedItem> items) =>
        ArchiveObject.Write(target, name.ToString(), header, keys, stream =>
        {
            using BinaryWriter body = new(stream, System.Text.Encoding.UTF8, leaveOpen: true);
            foreach (ArchivedItem item in items)
            {
                if (item.IsMark)
                    EntriesObject.WriteMark(body, item.Mark.Point);
                else
                    EntriesObject.WriteEntry(body, item.Bytes);
            }
        });

    /// <summary>A copy of an archive, which a bug may change.</summary>
    public static ArchiveObjects CopyOf(ArchiveObjects archive)
    {
        SimFileSystem disk = new();
        disk.CreateDirectory(archive.Store.Place);
        DirectoryStore copy = new(disk, archive.Store.Place);
        foreach (string name in archive.Store.List("", default))
        {
            using Stream source = archive.Store.Read(name, default);
            copy.Write(name, source.CopyTo, default);
        }

        return new ArchiveObjects(copy, archive.Keys);
    }

    /// <summary>Replaces an object by one whose marks all have one time.</summary>
    public static void Backdate(ArchiveObjects archive, ObjectName name, DateTimeOffset time)
    {
        if (Read(name, () => archive.Open(name, default)) is not var (header, items))
            return;
        ObjectName forged = new(name.Cluster, name.Kind, name.First, name.Last with { Time = time });
        IEnumerable<ArchivedItem> dated = items.Select(item => item with { Mark = item.Mark with { Point = item.Mark.Point with { Time = time } } });
        archive.Store.Delete(name.ToString(), default);
        archive.Store.Write(forged.ToString(), target => Write(target, forged, header, archive.Keys, dated), default);
    }

    /// <summary>Replaces an object by one that has only the entries from an index on, and a changed header.</summary>
    public static void Rewrite(ArchiveObjects archive, ObjectName name, ulong first, Func<ObjectHeader, ObjectHeader> change)
    {
        if (Read(name, () => archive.Open(name, default)) is not var (header, items))
            return;
        ObjectName forged = name with { First = first };
        IEnumerable<ArchivedItem> kept = items.Where(item => (item.IsMark ? item.Mark.Point.Index : item.Entry.Index) >= first);
        archive.Store.Delete(name.ToString(), default);
        archive.Store.Write(forged.ToString(), target => Write(target, forged, change(header), archive.Keys, kept), default);
    }
}
