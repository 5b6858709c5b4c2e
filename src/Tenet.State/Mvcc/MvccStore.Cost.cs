using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>Counts and sizes from which the cost of a request is estimated.</content>
public sealed partial class MvccStore
{
    /// <summary>The length of all keys in the index.</summary>
    internal long IndexKeyBytes => Volatile.Read(ref _index).KeyBytes;

    /// <summary>Counts the existing keys of a range, with the changes of an open write. Any thread.</summary>
    internal int CountLive(KeyRange range)
    {
        _indexLock.EnterReadLock();
        try
        {
            return _index.CountLive(range);
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>The same for a range as a request names it.</summary>
    internal int CountLive(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => CountLive(KeyRange.Of(key, rangeEnd));

    /// <summary>Estimates the average length of the keys in a range, from its first keys and from the whole index. Any thread.</summary>
    internal long AverageKeyLength(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        (long keys, long bytes) = (0, 0);
        _indexLock.EnterReadLock();
        try
        {
            for (IndexCursor cursor = _index.Scan(KeyRange.Of(start, end)); keys < SliceKeys && cursor.MoveNext(); keys++)
                bytes += cursor.Key.Length;
            long sampled = bytes / Math.Max(1, keys);
            return keys < SliceKeys ? sampled : Math.Max(sampled, _index.AverageKeyLength);
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>The size of a key's current record; 0 if there is none. Any thread.</summary>
    internal int SizeOfRecord(ReadOnlySpan<byte> key)
    {
        FindNow(key, revision: 0, out FoundKey found);
        using Backends.BackendRead? read = found.Read;
        return read is null ? 0 : read.Records.SizeOf(found.Version.Modified);
    }
}
