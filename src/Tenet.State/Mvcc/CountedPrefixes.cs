using Google.Protobuf;
using Tenet.Protocol.Tenetpb;

namespace Tenet.State.Mvcc;

/// <summary>A prefix with its limits, and the nearest counted prefix that contains it.</summary>
internal sealed record CountedPrefix(PrefixQuota Quota, PrefixFill Fill, CountedPrefix? Outer)
{
    /// <summary>True if so many more keys would pass the limit. Nothing does while the fill is unknown.</summary>
    public bool ExceedsKeys(long more) => Exceeds(Quota.Keys, Fill.Keys, more);

    public bool ExceedsBytes(long more) => Exceeds(Quota.Bytes, Fill.Bytes, more);

    public QuotaFill ToMessage() => Fill.IsCounted ? new() { Quota = Quota, IsCounted = true, Bytes = Fill.Bytes, Keys = Fill.Keys } : new() { Quota = Quota };

    private bool Exceeds(long limit, long used, long more) => limit > 0 && more > 0 && used + more > limit && Fill.IsCounted;
}

/// <summary>The prefixes whose live keys the store counts at each write. It is derived, and never changes what an entry does. The set itself is immutable.</summary>
internal sealed class CountedPrefixes
{
    private readonly CountedPrefix[] _sorted;
    private readonly byte[][] _names;
    private int _counted;

    /// <param name="store">The store.</param>
    /// <param name="quotas">The prefixes, each once and in order. The empty one counts the whole store.</param>
    /// <param name="earlier">Its fills are taken over.</param>
    public CountedPrefixes(MvccStore store, IEnumerable<PrefixQuota> quotas, CountedPrefixes? earlier)
    {
        List<CountedPrefix> sorted = [];
        foreach (PrefixQuota quota in quotas)
        {
            PrefixFill fill = earlier?.Named(quota.Prefix)?.Fill ?? new PrefixFill(store, quota.Prefix);
            sorted.Add(new CountedPrefix(quota, fill, Around(sorted.LastOrDefault(), quota.Prefix.Span)));
        }

        _sorted = [.. sorted];
        _names = [.. sorted.Select(static counted => counted.Quota.Prefix.ToByteArray())];
        Whole = Named(ByteString.Empty)?.Fill;
        Limited = Whole is null ? _sorted : _sorted[1..];
    }

    public IReadOnlyList<CountedPrefix> All => _sorted;

    /// <summary>All but the empty prefix.</summary>
    public IReadOnlyList<CountedPrefix> Limited { get; }

    /// <summary>Null if the whole store is not counted.</summary>
    public PrefixFill? Whole { get; }

    public CountedPrefix? Named(ByteString prefix) => InnermostOf(prefix.Span) is { } found && found.Quota.Prefix.Length == prefix.Length ? found : null;

    /// <summary>The longest counted prefix of a key. It is the last one that sorts before the key, or contains that one.</summary>
    public CountedPrefix? InnermostOf(ReadOnlySpan<byte> key)
    {
        (int low, int high) = (0, _names.Length);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (key.SequenceCompareTo(_names[middle]) >= 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low == 0 ? null : Around(_sorted[low - 1], key);
    }

    /// <summary>Does one step of the first counts. Apply thread, between entries.</summary>
    /// <returns>False if all are counted.</returns>
    public bool CountSome()
    {
        while (_counted < _sorted.Length && _sorted[_counted].Fill.IsCounted)
            _counted++;
        if (_counted == _sorted.Length)
            return false;
        _sorted[_counted].Fill.CountSome();
        return true;
    }

    private static CountedPrefix? Around(CountedPrefix? candidate, ReadOnlySpan<byte> key)
    {
        while (candidate is not null && !key.StartsWith(candidate.Quota.Prefix.Span))
            candidate = candidate.Outer;
        return candidate;
    }
}
