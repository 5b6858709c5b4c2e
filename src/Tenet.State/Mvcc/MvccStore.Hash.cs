using Tenet.Protocol.Errors;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>The hash over history (docs/spec/storage.md, 6.6).</content>
public sealed partial class MvccStore
{
    /// <summary>
    /// Computes the hash of the history up to a revision (0: the current one). Any thread. The hash of a finished compaction comes from the
    /// cache.
    /// </summary>
    public Outcome<HashKvResult> HashKv(long revision) => HashKv(revision, rest: null);

    /// <summary>The same, with a call after each record, outside the store's locks.</summary>
    internal Outcome<HashKvResult> HashKv(long revision, Action? rest)
    {
        if (revision != 0 && _hashes.Find(revision) is { } cached)
            return cached;
        long compact;
        KeyIndex index;
        BackendRead read;
        _indexLock.EnterReadLock();
        try
        {
            compact = _compactRevision;
            if (revision > 0 && revision < compact)
                return EtcdErrors.Compacted;
            if (revision > _currentRevision)
                return EtcdErrors.FutureRevision;
            if (revision == 0)
                revision = _currentRevision;
            _pins.Add(revision);
            index = _index;
            read = _backend.OpenRead();
        }
        finally
        {
            _indexLock.ExitReadLock();
        }

        try
        {
            return HashHistory(index, read, compact, revision, rest);
        }
        finally
        {
            read.Dispose();
            _pins.Remove(revision);
        }
    }

    private HashKvResult HashHistory(KeyIndex index, BackendRead read, long compact, long revision, Action? rest)
    {
        // In the compacted range, the records that are still live at the revision are hashed. If there is none, etcd hashes all records left there,
        // which are those that the finished compaction keeps: a running compaction must not affect the hash.
        bool keepsAny = compact >= 0 && KeepsAny(index, revision);
        long keptAt = keepsAny ? revision : compact;
        HistoryHash hash = HistoryHash.Empty;
        HistoryHash? ofCompaction = compact > 0 && !keepsAny ? HistoryHash.Empty : null;
        BackendCursor cursor = read.Scan(Bucket.Key, []);
        while (cursor.MoveNext())
        {
            (Revision at, bool tombstone) = ReadStoredRevision(cursor.Key);
            if (at.Main > revision)
                break;
            bool isDropped = at.Main <= compact && !CountsAsKept(index, ReadUserKey(cursor.Value, at), at, keptAt);
            hash = hash.Add(cursor.Key, cursor.Value, at, tombstone, compact, isDropped);
            ofCompaction = ofCompaction?.Add(cursor.Key, cursor.Value, at, tombstone, compact, isDropped: true);
            rest?.Invoke();
        }

        return HashKvResult.Of(hash.Value, compact, revision) with { Equivalent = ofCompaction?.Value };
    }

    private bool CountsAsKept(KeyIndex index, ReadOnlySpan<byte> key, Revision revision, long at)
    {
        _indexLock.EnterReadLock();
        try
        {
            return index.TryChoose(key, at, out CompactionChoice choice) && choice.HasKept && !choice.KeptEndsGeneration
                && choice.Kept == revision;
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    private bool KeepsAny(KeyIndex index, long at)
    {
        byte[]? next = [];
        while (next != null)
        {
            _indexLock.EnterReadLock();
            try
            {
                if (index.KeepsAny(next, at, SliceKeys, out next))
                    return true;
            }
            finally
            {
                _indexLock.ExitReadLock();
            }
        }

        return false;
    }
}
