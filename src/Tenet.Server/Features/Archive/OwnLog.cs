using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Messages;
using Tenet.Wal.Reading;

namespace Tenet.Server.Features.Archive;

/// <summary>What the comparison of an object with this member's log has shown.</summary>
internal enum Likeness
{
    /// <summary>The log does not have its entries.</summary>
    Unknown,

    /// <summary>They are equal, but empty. Any cluster has such an entry at the beginning of a term.</summary>
    Blank,

    Same,

    Different,
}

/// <summary>
/// The applied entries of this member, which are committed and final. They are read from the files of the write-ahead log, so the archive takes nothing from
/// the loops that serve requests. Any thread.
/// </summary>
internal sealed class OwnLog(MemberOptions options, IEngineView state, IFileSystem files)
{
    /// <summary>Segments of 64 MB that are kept for the archive beyond those that are kept anyway.</summary>
    private const int ExtraSegmentsMax = 32;

    /// <summary>Null if the log does not have all of them.</summary>
    public EntryRange? Find(ulong first, ulong last) => EntryRange.Find(files, options.EffectiveWalDirectory, first, last);

    /// <summary>The number of segments that must stay so that the entries after an index do.</summary>
    public int SegmentsAfter(ulong index)
    {
        IReadOnlyList<WalSegment> segments = WalSegment.Of(files, options.EffectiveWalDirectory);
        int archived = Math.Max(0, segments.Count(segment => segment.FirstIndex <= index + 1) - 1);
        return Math.Min(segments.Count - archived, options.MaxWalFiles + ExtraSegmentsMax);
    }

    /// <summary>Continues a chain from after one entry to after another; null if the log lacks those in between.</summary>
    public ChainHash? Extend(ChainHash start, ulong after, ulong last)
    {
        if (last == after)
            return start;
        if (Find(after + 1, last) is not { } entries)
            return null;
        using EntryChain chain = new(start);
        foreach ((_, ReadOnlyMemory<byte> data) in entries.Read())
            chain.Add(RaftCodec.ReadEntry(data));
        return chain.Current;
    }

    /// <summary>Writes entries and their marks as an object.</summary>
    /// <returns>The chain after them.</returns>
    public static ChainHash Write(ArchiveObjects archive, ObjectName name, ObjectHeader header, EntryRange entries, IReadOnlyList<ArchiveMark> marks, Pace pace, CancellationToken cancellation)
    {
        ChainHash end = header.Chain!;
        archive.Write(name, header with { Untimed = ObjectHeader.UntimedOf(marks) }, body => end = Copy(header.Chain!, entries, marks, body, pace, cancellation), cancellation);
        return end;
    }

    /// <summary>Reads an object, and compares it with the log as far as this member has applied that.</summary>
    /// <returns>The result, and the tail that the object would be.</returns>
    /// <exception cref="IOException">The object is damaged or cannot be read.</exception>
    public (Likeness Likeness, ArchiveTail Tail) Compare(ArchiveObjects archive, ObjectName name, CancellationToken cancellation)
    {
        // The log may begin within the object.
        ulong last = Math.Min(name.Last.Index, state.AppliedIndex);
        EntryRange? range = last < name.First ? null : Find(name.First, last) ?? Find(last, last);
        using IEnumerator<(ulong Index, ReadOnlyMemory<byte> Data)> own = (range?.Read() ?? []).GetEnumerator();
        bool hasOwn = own.MoveNext();
        using ArchiveObject content = archive.Open(name, cancellation);
        using EntryChain? chain = content.Header.Chain is { } start ? new EntryChain(start) : null;
        Likeness likeness = Likeness.Unknown;
        foreach (Entry entry in EntriesObject.Read(content, name, cancellation).Where(static item => !item.IsMark).Select(static item => item.Entry))
        {
            chain?.Add(entry);
            if (!hasOwn || own.Current.Index != entry.Index)
                continue;
            likeness = (Likeness)Math.Max((int)likeness, (int)Compare(RaftCodec.ReadEntry(own.Current.Data), entry));
            hasOwn = own.MoveNext();
        }

        return chain is null
            ? (likeness, new ArchiveTail(name, ChainHash.Before(name.Last.Index + 1), new ArchiveLink(name.ToString(), content.Digest!)))
            : (likeness, new ArchiveTail(name, chain.Current));
    }

    private static Likeness Compare(in Entry own, in Entry archived)
    {
        if (own.Term != archived.Term || own.Type != archived.Type || !own.Data.Span.SequenceEqual(archived.Data.Span))
            return Likeness.Different;
        return own.Data.IsEmpty ? Likeness.Blank : Likeness.Same;
    }

    private static ChainHash Copy(ChainHash start, EntryRange entries, IReadOnlyList<ArchiveMark> marks, Stream target, Pace pace, CancellationToken cancellation)
    {
        using BinaryWriter body = new(target, System.Text.Encoding.UTF8, leaveOpen: true);
        using EntryChain chain = new(start);
        int mark = 0;
        foreach ((ulong index, ReadOnlyMemory<byte> data) in entries.Read())
        {
            cancellation.ThrowIfCancellationRequested();
            pace.Rest();
            EntriesObject.WriteEntry(body, data.Span);
            chain.Add(RaftCodec.ReadEntry(data));
            if (index == marks[mark].Point.Index)
                EntriesObject.WriteMark(body, marks[mark++].Point);
        }

        Invariant.That(mark == marks.Count, $"the log ends before entry {marks[^1].Point.Index}, which was applied");
        return chain.Current;
    }
}
