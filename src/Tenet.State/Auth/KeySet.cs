using Tenet.Protocol.Authpb;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Auth;

/// <summary>
/// The keys that several permissions cover together, as ordered intervals that neither overlap nor touch: two adjacent permissions cover a
/// range that spans both. Immutable.
/// </summary>
internal sealed class KeySet
{
    /// <summary>The end of an interval without an upper limit.</summary>
    private static readonly byte[] Unbounded = [];

    private readonly (byte[] Start, byte[] End)[] _intervals;

    private KeySet((byte[] Start, byte[] End)[] intervals) => _intervals = intervals;

    /// <summary>Combines permissions. One without a key, which etcd no longer stores, covers nothing.</summary>
    public static KeySet Of(IEnumerable<Permission> permissions)
    {
        List<(byte[] Start, byte[] End)> intervals = new();
        foreach (Permission permission in permissions)
        {
            KeyRange range = KeyRange.Of(permission.Key.Span, permission.RangeEnd.Span);
            if (range.Start.Length > 0 && !range.IsEmpty)
                intervals.Add((range.Start.ToArray(), range.IsSingle ? [.. range.Start, 0] : range.IsUnbounded ? Unbounded : range.End.ToArray()));
        }

        intervals.Sort(static (left, right) => left.Start.AsSpan().SequenceCompareTo(right.Start));
        return new KeySet(Join(intervals));
    }

    /// <summary>
    /// True if the set contains all keys of a request's range. For a range that ends before it starts, which is empty, etcd still requires
    /// the start to be covered.
    /// </summary>
    public bool Covers(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        int index = LastStartingUpTo(key);
        if (index < 0)
            return false;
        byte[] end = _intervals[index].End;
        if (!IsBefore(key, end))
            return false;
        KeyRange range = KeyRange.Of(key, rangeEnd);
        return range.IsSingle || end.Length == 0 || (!range.IsUnbounded && range.End.SequenceCompareTo(end) <= 0);
    }

    /// <summary>Gets the parts of an interval that the set contains, in order. An empty end means no limit.</summary>
    public IEnumerable<(byte[] Start, byte[] End)> Within(byte[] start, byte[] end) => _intervals
        .Where(interval => IsBefore(interval.Start, end) && IsBefore(start, interval.End))
        .Select(interval => (IsBefore(start, interval.Start) ? interval.Start : start, IsBefore(interval.End, end) ? interval.End : end));

    private static (byte[] Start, byte[] End)[] Join(List<(byte[] Start, byte[] End)> sorted)
    {
        List<(byte[] Start, byte[] End)> joined = new(sorted.Count);
        foreach ((byte[] start, byte[] end) in sorted)
        {
            if (joined.Count > 0 && (joined[^1].End.Length == 0 || start.AsSpan().SequenceCompareTo(joined[^1].End) <= 0))
            {
                if (IsBefore(joined[^1].End, end))
                    joined[^1] = (joined[^1].Start, end);
            }
            else
            {
                joined.Add((start, end));
            }
        }

        return [.. joined];
    }

    /// <summary>True if a position is before the end of an interval. Only an end can be <see cref="Unbounded"/>.</summary>
    private static bool IsBefore(ReadOnlySpan<byte> place, byte[] end) =>
        end.Length == 0 ? place.Length > 0 : place.Length > 0 && place.SequenceCompareTo(end) < 0;

    private int LastStartingUpTo(ReadOnlySpan<byte> key)
    {
        int low = 0;
        int high = _intervals.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (_intervals[middle].Start.AsSpan().SequenceCompareTo(key) <= 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low - 1;
    }
}
