namespace Tenet.State.Mvcc;

/// <summary>
/// The last counts that took several steps. Each page of a list asks for the count of the rest at the list's revision. That is the count of the page
/// before, less that page's keys. The past does not change, so a count never becomes wrong. Any thread.
/// </summary>
internal sealed class RecentCounts
{
    private const int Capacity = 64;

    /// <summary>A range with longer keys is not kept, which bounds the memory.</summary>
    private const int KeyBytesMax = 2048;

    private readonly KnownCount?[] _counts = new KnownCount?[Capacity];
    private uint _added;

    public void Add(Revision before, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, long count)
    {
        if (start.Length + end.Length <= KeyBytesMax)
            Volatile.Write(ref _counts[Interlocked.Increment(ref _added) % Capacity], new KnownCount(before, start.ToArray(), end.ToArray(), count));
    }

    /// <summary>Finds the smallest known range that has the same position and end, and does not start later.</summary>
    public KnownCount? FindAround(Revision before, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        KnownCount? smallest = null;
        foreach (KnownCount? known in _counts)
        {
            if (known is null || known.Before != before || !end.SequenceEqual(known.End) || start.SequenceCompareTo(known.Start) < 0)
                continue;
            if (smallest is null || known.Start.AsSpan().SequenceCompareTo(smallest.Start) > 0)
                smallest = known;
        }

        return smallest;
    }
}

/// <summary>The number of keys that a range had before a position of the history.</summary>
internal sealed record KnownCount(Revision Before, byte[] Start, byte[] End, long Count);
