using System.Buffers.Binary;
using Tenet.Bolt.Inspection;
using Tenet.Foundation;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Salvage;

/// <summary>The buckets of one committed state of a damaged file.</summary>
internal sealed class FoundDatabase
{
    private readonly FoundPage[] _root;
    private readonly FoundItem[] _meta;

    private FoundDatabase(DamagedFile file, IEnumerable<FoundPage> root)
    {
        File = file;
        _root = [.. root];
        _meta = [.. Items(Bucket.Meta)];
        Trust = new[] { Bucket.Meta, Bucket.Alarm, Bucket.Auth }.Max(TrustOf);
    }

    public DamagedFile File { get; }

    /// <summary>That of the buckets on which the result of every entry depends.</summary>
    public Trust Trust { get; }

    /// <summary>False if the file may have had a later commit.</summary>
    public bool IsNewest { get; private init; }

    /// <summary>Names its checkpoint; null if it has none.</summary>
    public byte[]? Note { get; private init; }

    public EntryId Applied => new(Number(MetaKeys.Term), Number(MetaKeys.ConsistentIndex));

    /// <summary>Up to this revision, each key has at most one record.</summary>
    public long Compacted => RevisionAt(MetaKeys.FinishedCompactRevision);

    /// <summary>After this revision, no record has been removed.</summary>
    public long WholeAfter => Math.Max(Compacted, RevisionAt(MetaKeys.ScheduledCompactRevision));

    /// <summary>Takes the newest state with the best root. The log has the entries that an older one lacks.</summary>
    /// <param name="file">The file.</param>
    /// <param name="isSnapshot">True if both meta pages name one state.</param>
    public static FoundDatabase In(DamagedFile file, bool isSnapshot)
    {
        FoundDatabase? best = file.States
            .Select((state, age) => new FoundDatabase(file, file.Leaves(state.Root)) { Note = state.Note, IsNewest = isSnapshot || (age == 0 && file.States.Count > 1) })
            .MinBy(static each => each.Trust);
        if (best is { Trust: not Trust.Damaged })
            return best;
        FoundDatabase? stray = file.AllLeaves()
            .Where(static leaf => leaf.Items.Any(static item => item.IsBucket && BucketNames.Find(item.Key.Span) == Bucket.Meta))
            .Select(leaf => new FoundDatabase(file, [leaf.AtBest(Trust.Unchecked)]))
            .MaxBy(static each => each.Applied.Index);
        return stray ?? new FoundDatabase(file, [FoundPage.Lost]);
    }

    public IEnumerable<FoundPage> Leaves(Bucket bucket)
    {
        foreach (FoundPage page in _root.Where(static page => page.Trust != Trust.Damaged))
        {
            if (page.Items.FirstOrDefault(item => BucketNames.Find(item.Key.Span) == bucket) is { Key.IsEmpty: false } found)
                return File.Leaves(found).Select(leaf => leaf.AtBest(page.Trust));
        }

        return _root.All(static page => page.Trust == Trust.Sound && page.Items.All(static item => item.IsBucket)) ? [] : [FoundPage.Lost];
    }

    public Trust TrustOf(Bucket bucket) => Leaves(bucket).Select(static leaf => leaf.Trust).DefaultIfEmpty(Trust.Sound).Max();

    /// <summary>The records of the pages that show no damage.</summary>
    public IEnumerable<FoundItem> Items(Bucket bucket) =>
        Leaves(bucket).Where(static leaf => leaf.Trust != Trust.Damaged).SelectMany(static leaf => leaf.Items).Where(static item => !item.Key.IsEmpty);

    private ReadOnlySpan<byte> Meta(scoped ReadOnlySpan<byte> key)
    {
        foreach (FoundItem item in _meta)
        {
            if (item.Key.Span.SequenceEqual(key))
                return item.Value.Span;
        }

        return [];
    }

    private ulong Number(ReadOnlySpan<byte> key) => BinaryPrimitives.TryReadUInt64BigEndian(Meta(key), out ulong number) ? number : 0;

    /// <summary>An empty store is at revision 1.</summary>
    private long RevisionAt(ReadOnlySpan<byte> key) => Revision.TryRead(Meta(key), out Revision revision, out _) ? Math.Max(1, revision.Main) : 1;
}
