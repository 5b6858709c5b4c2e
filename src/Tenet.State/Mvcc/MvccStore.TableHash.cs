using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>The hash over history without the disk (docs/spec/storage.md, 6.9).</content>
public sealed partial class MvccStore
{
    // A pin at this revision makes every compaction wait with the index, also one that has begun.
    private const long BeforeAll = long.MinValue;

    /// <summary>
    /// Computes what <see cref="HashKv(long)"/> gives for an undamaged file, from the table of records and the index. It says nothing about the bytes
    /// on the disk. Any thread.
    /// </summary>
    internal Outcome<HashKvResult> HashFromMemory(long revision)
    {
        ReadView view;
        PinnedView pin;
        IEnumerable<StoredRevision> unindexed;
        lock (_compactionRun)
        {
            if (revision != 0 && _hashes.Find(revision) is { } cached)
                return cached;
            MarkedBlock[] undeleted = NextCompaction()?.Undeleted() ?? [];
            unindexed = _repeatedDeletions.Concat(undeleted.SelectMany(static marked => marked.Records()));
            view = OpenView(holdsCompactions: false);
            pin = PinForHash(BeforeAll);
        }

        try
        {
            if (RefusalOfHash(revision, view.CompactRevision, view.CurrentRevision) is { } refusal)
                return refusal;
            return UnlessRevoked(pin, HashTable(view, unindexed, revision == 0 ? view.CurrentRevision : revision));
        }
        finally
        {
            Unpin(pin);
            view.Dispose();
        }
    }

    // The same rules as in HashHistory, but as a list of the compacted records that do not count.
    private HashKvResult HashTable(ReadView view, IEnumerable<StoredRevision> unindexed, long revision)
    {
        long compact = view.CompactRevision;
        RecordBlocks table = view.Read.Records.All();
        bool keepsAny = compact >= 0 && KeepsAny(view.Index, revision);
        long keptAt = keepsAny ? revision : compact;
        RecordSet dropped = new(table);
        dropped.Add(unindexed, compact);
        bool anyKept = true;
        if (compact >= 0)
            Collect(dropped, compact, (start, found) => view.Index.ListDropped(start, keptAt, SliceKeys, ref anyKept, found));
        if (keptAt == compact && HasPutAfterDeletion(table, compact))
            Collect(dropped, compact, (start, found) => ListPutAgain(view.Index, start, compact, found));
        uint hash = new TableHash(table, dropped, compact, revision).Finish();
        uint? ofCompaction = compact > 0 && !keepsAny ? new TableHash(table, dropped: null, compact, revision) { DropsAll = true }.Finish() : null;
        return HashKvResult.Of(hash, compact, revision) with { Equivalent = ofCompaction };
    }

    /// <summary>Walks the index in slices. Each gets the key to start at, and returns the key to continue at.</summary>
    private void Collect(RecordSet records, long upTo, Func<byte[], List<StoredRevision>, byte[]?> slice)
    {
        List<StoredRevision> found = [];
        for (byte[]? next = []; next != null; found.Clear())
        {
            _indexLock.EnterReadLock();
            try
            {
                next = slice(next, found);
            }
            finally
            {
                _indexLock.ExitReadLock();
            }

            records.Add(found, upTo);
        }
    }

    private static bool HasPutAfterDeletion(RecordBlocks table, long revision) => table.From(new Revision(revision, 0))
        .TakeWhile(row => row.Revision.Main == revision).SkipWhile(static row => !row.Key.IsTombstone).Any(static row => !row.Key.IsTombstone);

    // A transaction may delete a key and put it again. A compaction at its revision leaves the put, but by the rule of 6.2 only the deletion is "kept".
    private static byte[]? ListPutAgain(KeyIndex index, byte[] start, long at, List<StoredRevision> found)
    {
        IndexCursor cursor = index.Scan(KeyRange.All.From(start));
        for (int visited = 0; cursor.MoveNext(); visited++)
        {
            if (visited == SliceKeys)
                return cursor.Key.ToArray();
            KeyEntry entry = cursor.Entry;
            CompactionChoice choice = entry.Choose(at);
            for (int i = choice.Drop + 1; choice.KeptEndsGeneration && i < entry.CountUpTo(at); i++)
                found.Add(new StoredRevision(entry.RevisionAt(i), entry.IsDeletionAt(i)));
        }

        return null;
    }
}
