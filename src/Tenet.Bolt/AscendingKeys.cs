namespace Tenet.Bolt;

/// <summary>Keys in ascending order, which need not all be encoded at once.</summary>
internal abstract class AscendingKeys
{
    public abstract int Count { get; }

    /// <summary>Gets a key, which is valid until the next one is asked for.</summary>
    public abstract ReadOnlySpan<byte> this[int index] { get; }

    /// <summary>Finds the first key in [from, to) that is not smaller than a bound, or else <paramref name="to"/>. A near one is found soonest.</summary>
    public int LowerBound(ReadOnlySpan<byte> bound, int from, int to)
    {
        for (int first = from; from < to;)
        {
            int probe = from + Math.Min(from - first, (to - from) / 2);
            if (this[probe].SequenceCompareTo(bound) < 0)
                from = probe + 1;
            else
                to = probe;
        }

        return from;
    }
}
