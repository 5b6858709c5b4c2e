using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Some records, their length with their stored keys, and about the memory that they take.</summary>
internal readonly record struct RecordAmount(long Records, long Length, long MemoryBytes);

/// <content>Estimates what a compaction would free. All of it reads only memory, on any thread.</content>
public sealed partial class MvccStore
{
    private volatile CountedDeletions? _keptDeletions;
    private long _prunedBytes;

    /// <summary>The memory that the running compaction has freed for records that are still stored. A restart would need it again.</summary>
    internal long PrunedBytes => Volatile.Read(ref _prunedBytes);

    /// <summary>True if no compaction can free anything before the next write.</summary>
    internal bool IsFullyCompacted => CompactRevision == CurrentRevision && !HasCompactionWork;

    /// <summary>All records but the current versions, also those that a running compaction has yet to delete.</summary>
    /// <param name="liveBytes">The bytes of the current versions. Without it, the length is a guess unless the whole store is counted.</param>
    internal RecordAmount History(long? liveBytes = null)
    {
        (long records, long length) = _backend.Records.All().Total;
        KeyIndex index = Volatile.Read(ref _index);
        long old = records - index.LiveCount;
        if (old <= 0)
            return default;
        double share = (double)old / records;
        long uncounted = (length - liveBytes - (records - old) * Revision.KeyLength) ?? (long)(share * length);
        long oldLength = Prefixes.Whole is { IsCounted: true } live ? length - live.Bytes - live.Keys * Revision.KeyLength : uncounted;
        long inIndex = index.HistoryBytes + MemoryOfKeys(index, index.KeyCount - index.LiveCount, index.DeletedKeyBytes);
        return new(old, Math.Max(0, oldLength), inIndex + PrunedBytes + (long)(share * _backend.RecordTableBytes));
    }

    /// <summary>The deletions of the compact revision, which stay for watchers. Only a compaction after a further write frees them.</summary>
    internal RecordAmount KeptDeletions()
    {
        (long revision, RecordBlocks blocks) = (CompactRevision, _backend.Records.All());

        // There is no table while a leader's snapshot is installed.
        if (revision <= 0 || blocks.Count == 0)
            return default;
        CountedDeletions kept = _keptDeletions is { } known && known.Revision == revision ? known : _keptDeletions = CountDeletions(blocks, revision);
        long inIndex = MemoryOfKeys(Volatile.Read(ref _index), kept.Records, kept.Length - kept.Records * (Revision.TombstoneKeyLength + 2));
        return new(kept.Records, kept.Length, inIndex + blocks.Bytes / blocks.Total.Records * kept.Records);
    }

    /// <inheritdoc cref="HistorySample.RevisionFreeing"/>
    internal long? RevisionFreeing(double share)
    {
        _indexLock.EnterReadLock();
        try
        {
            return _index.Sample.RevisionFreeing(share);
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    private static CountedDeletions CountDeletions(RecordBlocks blocks, long revision)
    {
        (long records, long length) = (0, 0);
        foreach (RecordRow row in blocks.From(new Revision(revision, 0)).TakeWhile(row => row.Revision.Main == revision).Where(static row => row.Key.IsTombstone))
            (records, length) = (records + 1, length + row.Length);
        return new(revision, records, length);
    }

    /// <summary>Keys share their beginnings, so this is their part of the whole: by number or by length, whichever is more.</summary>
    private static long MemoryOfKeys(KeyIndex index, long keys, long length)
    {
        double share = Math.Max((double)keys / Math.Max(1, index.KeyCount), (double)length / Math.Max(1, index.KeyBytes));
        return (long)(Math.Clamp(share, 0, 1) * (index.Bytes - index.HistoryBytes));
    }

    private sealed record CountedDeletions(long Revision, long Records, long Length);
}
