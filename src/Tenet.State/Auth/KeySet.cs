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

    /// <summary>How many first bytes all its keys share. A user can have many roles, and this rules out most of them without a search.</summary>
    private readonly int _sharedLength;

    private KeySet((byte[] Start, byte[] End)[] intervals)
    {
        _intervals = intervals;
        _sharedLength = intervals.Length == 0 ? 0 : intervals[0].Start.AsSpan().CommonPrefixLength(intervals[^1].End);
    }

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

        return new KeySet(Join(intervals));
    }

    /// <summary>
    /// True if the sets together contain all keys of a request's range. For a range that ends before it starts, which is empty, etcd still
    /// requires the start to be covered.
    /// </summary>
    public static bool Cover(KeySet[] sets, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        KeyRange range = KeyRange.Of(key, rangeEnd);
        ReadOnlySpan<byte> uncovered = key;
        bool hasAdvanced = true;
        while (hasAdvanced)
        {
            hasAdvanced = false;
            foreach (KeySet set in sets)
            {
                if (set.EndOfIntervalWith(uncovered) is not { } end)
                    continue;
                if (range.IsSingle || end.Length == 0 || (!range.IsUnbounded && range.End.SequenceCompareTo(end) <= 0))
                    return true;
                uncovered = end;
                hasAdvanced = true;
            }
        }

        return false;
    }

    /// <summary>Gets the parts of an interval that the sets together contain, in order. An empty end means no limit.</summary>
    public static (byte[] Start, byte[] End)[] Within(KeySet[] sets, byte[] start, byte[] end) => Join([.. sets.SelectMany(set => set.Within(start, end))]);

    private IEnumerable<(byte[] Start, byte[] End)> Within(byte[] start, byte[] end) => _intervals
        .Where(interval => IsBefore(interval.Start, end) && IsBefore(start, interval.End))
        .Select(interval => (IsBefore(start, interval.Start) ? interval.Start : start, IsBefore(interval.End, end) ? interval.End : end));

    private static (byte[] Start, byte[] End)[] Join(List<(byte[] Start, byte[] End)> intervals)
    {
        intervals.Sort(static (left, right) => left.Start.AsSpan().SequenceCompareTo(right.Start));
        List<(byte[] Start, byte[] End)> joined = new(intervals.Count);
        foreach ((byte[] start, byte[] end) in intervals)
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

    private byte[]? EndOfIntervalWith(ReadOnlySpan<byte> key)
    {
        if (_sharedLength > 0 && !key.StartsWith(_intervals[0].Start.AsSpan(0, _sharedLength)))
            return null;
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

        return low > 0 && IsBefore(key, _intervals[low - 1].End) ? _intervals[low - 1].End : null;
    }
}
