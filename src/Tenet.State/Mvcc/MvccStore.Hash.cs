using Tenet.Protocol.Errors;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>The hash over history (docs/spec/storage.md, 6.6).</content>
public sealed partial class MvccStore
{
    /// <summary>
    /// Computes the hash of the history up to a revision (0: the current one). It reads every record, and hashes what it finds, as etcd
    /// does. Any thread. The hash of a finished compaction comes from the cache. A compaction that cannot wait for it makes it fail with
    /// <see cref="LimitErrors.RevisionLost"/>.
    /// </summary>
    public Outcome<HashKvResult> HashKv(long revision) => HashFile(revision, isCompared: false, rest: null);

    /// <summary>The same, as proof that the file has what was written to it.</summary>
    /// <param name="revision">The last revision; 0 for the current one.</param>
    /// <param name="rest">Is called after each record, outside the store's locks.</param>
    /// <exception cref="Foundation.CorruptionException">A record differs from the table.</exception>
    internal Outcome<HashKvResult> HashVerified(long revision, Action? rest = null) => HashFile(revision, isCompared: true, rest);

    private static EtcdError? RefusalOfHash(long revision, long compact, long current)
    {
        if (revision > 0 && revision < compact)
            return EtcdErrors.Compacted;
        return revision > current ? EtcdErrors.FutureRevision : null;
    }

    private Outcome<HashKvResult> HashFile(long revision, bool isCompared, Action? rest)
    {
        if (revision != 0 && _hashes.Find(revision) is { } cached)
            return cached;
        long compact;
        KeyIndex index;
        BackendRead read;
        PinnedView pin;
        _indexLock.EnterReadLock();
        try
        {
            compact = _compactRevision;
            if (RefusalOfHash(revision, compact, _currentRevision) is { } refusal)
                return refusal;
            if (revision == 0)
                revision = _currentRevision;
            pin = PinForHash(revision);
            index = _index;
            read = _backend.OpenRead();
        }
        finally
        {
            _indexLock.ExitReadLock();
        }

        try
        {
            return UnlessRevoked(pin, HashHistory(index, read.Scan(Bucket.Key, [], isCompared), compact, revision, pin, rest));
        }
        finally
        {
            read.Dispose();
            Unpin(pin);
        }
    }

    /// <summary>Only the view holds up compactions. The other pin keeps the file of a spilled index open.</summary>
    private PinnedView PinForHash(long revision)
    {
        PinnedView pin = new(_pins) { Revision = revision, CurrentRevision = _currentRevision, CompactRevision = _compactRevision, IsOfHash = true };
        _pins.Add(pin);
        _pins.Add(long.MaxValue);
        return pin;
    }

    private void Unpin(PinnedView pin)
    {
        pin.Dispose();
        _pins.Remove(long.MaxValue);
    }

    /// <summary>A view is revoked before the index is pruned. So a hash whose view is intact at its end has seen all that it needs.</summary>
    private static Outcome<HashKvResult> UnlessRevoked(PinnedView pin, HashKvResult hash) => pin.IsRevoked ? LimitErrors.RevisionLost : hash;

    private HashKvResult HashHistory(KeyIndex index, BackendCursor cursor, long compact, long revision, PinnedView pin, Action? rest)
    {
        // In the compacted range, the records that are still live at the revision are hashed. If there is none, etcd hashes all records left there,
        // which are those that the finished compaction keeps: a running compaction must not affect the hash.
        bool keepsAny = compact >= 0 && KeepsAny(index, revision);
        long keptAt = keepsAny ? revision : compact;
        HistoryHash hash = HistoryHash.Empty;
        HistoryHash? ofCompaction = compact > 0 && !keepsAny ? HistoryHash.Empty : null;
        while (!pin.IsRevoked && cursor.MoveNext())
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
