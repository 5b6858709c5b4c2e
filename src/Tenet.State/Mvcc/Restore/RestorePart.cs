using Tenet.Foundation.Binary;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Consecutive records of the history, few enough to be sorted in the processor's cache. Its memory is used again for later ones.</summary>
internal sealed class RestorePart(int bytesMax)
{
    private readonly KeyRadixSort _sort = new();
    private byte[] _bytes = [];
    private int _used;
    private PartRecord[] _records = [];
    private long _firstMain;

    public int Count { get; private set; }

    public bool IsFull => _used + Count * PartRecord.SortBytes >= bytesMax;

    public void Add(in RecordSummary summary)
    {
        int needed = _used + summary.Key.Length + SortedRun.NumbersBytesMax;
        if (needed > _bytes.Length)
            LargeArrays.Grow(ref _bytes, needed + Math.Min(needed, bytesMax / 4));
        if (Count == _records.Length)
            LargeArrays.Grow(ref _records, Math.Max(64, 2 * Count));
        if (Count == 0)
            _firstMain = summary.Revision.Revision.Main;

        summary.Key.CopyTo(_bytes.AsSpan(_used));
        int numbers = SortedRun.WriteNumbers(_bytes.AsSpan(_used + summary.Key.Length), summary, _firstMain);
        _records[Count++] = new PartRecord(_used, summary.Key.Length, (byte)numbers, summary.Lease != 0);
        _used += summary.Key.Length + numbers;
    }

    public void Sort() => _sort.Sort(_records.AsSpan(0, Count), _bytes);

    /// <summary>Divides the sorted records evenly into at most so many ranges of keys, and gets where each starts. None is empty.</summary>
    public List<byte[]> Divide(int ranges)
    {
        List<byte[]> starts = [[]];
        int size = Math.Max(IndexLeaf.Capacity, Count / ranges + 1);
        for (int i = size; i < Count; i++)
        {
            PartRecord record = _records[i];
            if (i >= starts.Count * size && record.Shared < record.KeyLength)
                starts.Add(record.KeyFrom(0, _bytes)[..(record.Shared + 1)].ToArray());
        }

        return starts;
    }

    /// <summary>Gives each shard its share of the sorted records as a run, and is empty afterwards.</summary>
    public void MoveTo(IndexShard[] shards)
    {
        for (int shard = shards.Length - 1; shard >= 0; shard--)
        {
            int first = LowerBound(shards[shard].Start);
            if (first == Count)
                continue;
            _records[first].Shared = 0;
            shards[shard].Add(new SortedRun(_records.AsSpan(first..Count), _bytes, _firstMain));
            Count = first;
        }

        _used = 0;
    }

    private int LowerBound(ReadOnlySpan<byte> key)
    {
        (int low, int high) = (0, Count);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = _records[middle].KeyFrom(0, _bytes).SequenceCompareTo(key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}

/// <summary>The place of a record in the bytes of its part. Its numbers follow its key.</summary>
internal record struct PartRecord(int Start, int KeyLength, byte NumbersLength, bool HasLease)
{
    /// <summary>Its memory, with that of the copy that sorting makes.</summary>
    public const int SortBytes = 32;

    /// <summary>The length of the prefix that its key shares with the one before it. Sorting sets it.</summary>
    public int Shared { get; set; }

    public readonly ReadOnlySpan<byte> KeyFrom(int depth, byte[] bytes) => bytes.AsSpan(Start + depth, KeyLength - depth);
}
