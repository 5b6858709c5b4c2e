using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Wal.Reading;

namespace Tenet.Utl.Tests.Support;

/// <summary>Archives what a sample member does, with marks at chosen times. It begins with a copy of entry 4, at revision 1.</summary>
internal sealed class SampleTimeline : IDisposable
{
    private readonly SampleMember _member = new(new SimFileSystem());
    private readonly ArchiveObjects _archive;
    private readonly string _cluster;

    /// <param name="archive">The archive.</param>
    /// <param name="cluster">The ID of the cluster.</param>
    /// <param name="seconds">When it begins.</param>
    /// <param name="parent">The cluster from whose first state it was restored, without a bump; null for none.</param>
    public SampleTimeline(ArchiveObjects archive, string cluster, double seconds, string? parent = null)
    {
        (_archive, _cluster) = (archive, cluster);
        _member.Found();
        _member.Backend.CommitNow();
        using var image = _member.Backend.OpenImage();
        byte[] database = new byte[image.Length];
        image.Read(database);
        if (parent is not null)
            WriteOrigin(archive, new TimelineOrigin(cluster, parent, parent, Now(0), 0, At(seconds)));
        WriteCopy(archive, cluster, Now(seconds), database);
    }

    public static DateTimeOffset At(double seconds) => new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddSeconds(seconds);

    public static void WriteCopy(ArchiveObjects archive, string cluster, ArchivePoint state, byte[] database) =>
        archive.Write(new ObjectName(cluster, ObjectKind.Base, state.Index, state), new ObjectHeader(), body => body.Write(database), default);

    public static void WriteOrigin(ArchiveObjects archive, TimelineOrigin origin)
    {
        Dictionary<string, ulong> seen = Timelines.Read(archive, default).All.ToDictionary(static each => each.Cluster, static each => each.Catalog.End.Index);
        archive.WriteClear(TimelineOrigin.NameOf(origin.Cluster), (origin with { Seen = seen }).ToJson(), default);
    }

    public void Put(double seconds, string value) => Write(seconds, member => member.Put("k", value));

    /// <summary>Writes one object, with one mark at its end.</summary>
    public void Write(double seconds, Action<SampleMember> work)
    {
        ulong first = _member.Index + 1;
        work(_member);
        _archive.Write(new ObjectName(_cluster, ObjectKind.Log, first, Now(seconds)), new ObjectHeader(), body => WriteEntries(_member.Files, first, Now(seconds), body), default);
    }

    public static void WriteEntries(SimFileSystem member, ulong first, ArchivePoint last, Stream target)
    {
        using BinaryWriter body = new(target, System.Text.Encoding.UTF8, leaveOpen: true);
        using WalReader log = WalReader.Open(member, WalSegment.Of(member, SampleMember.Directory.Wal));
        while (log.Next(out WalRecord record))
        {
            if (record.Kind == WalRecordKind.Entry && record.ReadEntry().Index >= first && record.ReadEntry().Index <= last.Index)
                EntriesObject.WriteEntry(body, record.Data.Span);
        }

        EntriesObject.WriteMark(body, last);
    }

    public void Dispose() => _member.Dispose();

    private ArchivePoint Now(double seconds) => new(_member.Index, _member.Revision, At(seconds));
}
