using Tenet.Foundation.Binary;

namespace Tenet.State.Mvcc;

/// <summary>Sorts records by key with an MSD radix sort, which passes shared prefixes only once. It is stable, so a key's records stay in revision order.</summary>
internal sealed class KeyRadixSort
{
    private const int InsertionSortMax = 12;

    /// <summary>One for the keys that end, and one for each value of a byte.</summary>
    private const int Buckets = 257;

    // Unsorted records whose keys are equal up to a depth. Recursion could be as deep as a key is long.
    private readonly Stack<(int Start, int Count, int Depth)> _groups = new();
    private PartRecord[] _copy = [];

    public void Sort(Span<PartRecord> records, byte[] bytes)
    {
        if (_copy.Length < records.Length)
            LargeArrays.Grow(ref _copy, records.Length + records.Length / 8);
        _groups.Push((0, records.Length, 0));
        while (_groups.TryPop(out (int Start, int Count, int Depth) next))
        {
            Span<PartRecord> group = records.Slice(next.Start, next.Count);
            if (group.Length <= InsertionSortMax)
                SortByInsertion(group, bytes, next.Depth);
            else
                Distribute(group, bytes, next.Start, FirstDifference(group, bytes, next.Depth));
        }

        for (int i = 1; i < records.Length; i++)
            records[i].Shared = records[i].KeyFrom(0, bytes).CommonPrefixLength(records[i - 1].KeyFrom(0, bytes));
    }

    private static void SortByInsertion(Span<PartRecord> group, byte[] bytes, int depth)
    {
        for (int i = 1; i < group.Length; i++)
        {
            PartRecord record = group[i];
            ReadOnlySpan<byte> key = record.KeyFrom(depth, bytes);
            int place = i;
            for (; place > 0 && key.SequenceCompareTo(group[place - 1].KeyFrom(depth, bytes)) < 0; place--)
                group[place] = group[place - 1];
            group[place] = record;
        }
    }

    private static int FirstDifference(ReadOnlySpan<PartRecord> group, byte[] bytes, int depth)
    {
        ReadOnlySpan<byte> shared = group[0].KeyFrom(depth, bytes);

        // From the end, because keys that were written in order differ most there.
        for (int i = group.Length - 1; i > 0 && !shared.IsEmpty; i--)
        {
            ReadOnlySpan<byte> key = group[i].KeyFrom(depth, bytes);
            if (!key.StartsWith(shared))
                shared = shared[..shared.CommonPrefixLength(key)];
        }

        return depth + shared.Length;
    }

    private static int BucketOf(in PartRecord record, byte[] bytes, int depth) => depth == record.KeyLength ? 0 : bytes[record.Start + depth] + 1;

    private void Distribute(Span<PartRecord> group, byte[] bytes, int start, int depth)
    {
        Span<int> places = stackalloc int[Buckets];
        places.Clear();
        foreach (ref readonly PartRecord record in group)
            places[BucketOf(record, bytes, depth)]++;
        for (int bucket = places.IndexOfAnyExcept(0), place = 0; place < group.Length; bucket++)
        {
            int count = places[bucket];
            if (bucket > 0 && count > 1)
                _groups.Push((start + place, count, depth + 1));
            places[bucket] = place;
            place += count;
        }

        group.CopyTo(_copy);
        foreach (ref readonly PartRecord record in _copy.AsSpan(0, group.Length))
            group[places[BucketOf(record, bytes, depth)]++] = record;
    }
}
