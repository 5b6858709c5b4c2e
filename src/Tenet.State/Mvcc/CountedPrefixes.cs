using Google.Protobuf;
using Tenet.Bolt;
using Tenet.Protocol.Tenetpb;

namespace Tenet.State.Mvcc;

/// <summary>A prefix with its limits, and the nearest counted prefix that contains it.</summary>
internal sealed record CountedPrefix(PrefixQuota Quota, PrefixFill Fill, CountedPrefix? Outer)
{
    private readonly long _keysMax = Quota.Keys;
    private readonly long _bytesMax = Quota.Bytes;

    /// <summary>Null without a limit of bytes.</summary>
    public PrefixReserve? Reserve { get; init; }

    /// <summary>True if so many more keys would pass the limit. Nothing does while the fill is unknown.</summary>
    public bool ExceedsKeys(long more) => Exceeds(_keysMax, Fill.Keys, more);

    public bool ExceedsBytes(long more) => Exceeds(_bytesMax, Fill.Bytes, more);

    public QuotaFill ToMessage() => Fill.IsCounted ? new() { Quota = Quota, IsCounted = true, Bytes = Fill.Bytes, Keys = Fill.Keys } : new() { Quota = Quota };

    private bool Exceeds(long limit, long used, long more) => limit > 0 && more > 0 && used + more > limit && Fill.IsCounted;
}

/// <summary>The prefixes whose live keys the store counts at each write. It is derived, and never changes what an entry does. The set itself is immutable.</summary>
internal sealed class CountedPrefixes
{
    private readonly CountedPrefix[] _sorted;
    private readonly Dictionary<byte[], CountedPrefix>.AlternateLookup<ReadOnlySpan<byte>> _byName;

    /// <summary>How the prefixes end, the longest first. Most end in a slash, so a key needs about one lookup for each of its segments.</summary>
    private readonly (int Length, byte Last)[] _endings;

    private readonly CountedPrefix? _whole;
    private int _counted;

    /// <param name="store">The store.</param>
    /// <param name="quotas">The prefixes, each once and in order. The empty one counts the whole store.</param>
    /// <param name="earlier">Its fills are taken over, and the reserves of unchanged limits.</param>
    public CountedPrefixes(MvccStore store, IEnumerable<PrefixQuota> quotas, CountedPrefixes? earlier)
    {
        List<CountedPrefix> sorted = [];
        foreach (PrefixQuota quota in quotas)
        {
            CountedPrefix? known = earlier?.Named(quota.Prefix);
            PrefixFill fill = known?.Fill ?? new PrefixFill(store, quota.Prefix);
            PrefixReserve? kept = known?.Quota.Bytes == quota.Bytes ? known.Reserve : null;
            PrefixReserve? reserve = quota.Bytes > 0 ? kept ?? new PrefixReserve(fill, quota.Bytes) : null;
            sorted.Add(new CountedPrefix(quota, fill, Around(sorted.LastOrDefault(), quota.Prefix.Span)) { Reserve = reserve });
        }

        _sorted = [.. sorted];
        _byName = sorted.ToDictionary(static counted => counted.Quota.Prefix.ToByteArray(), ByteStringComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
        _whole = Named(ByteString.Empty);
        Limited = _whole is null ? _sorted : _sorted[1..];
        _endings = [.. Limited.Select(static counted => (counted.Quota.Prefix.Length, counted.Quota.Prefix[^1])).Distinct().OrderByDescending(static ending => ending.Length)];
    }

    public IReadOnlyList<CountedPrefix> All => _sorted;

    /// <summary>All but the empty prefix.</summary>
    public IReadOnlyList<CountedPrefix> Limited { get; }

    /// <summary>Null if the whole store is not counted.</summary>
    public PrefixFill? Whole => _whole?.Fill;

    public CountedPrefix? Named(ByteString prefix) => _byName.TryGetValue(prefix.Span, out CountedPrefix? found) ? found : null;

    /// <summary>The longest counted prefix of a key. Each write asks, with a cold CPU cache, where a binary search costs several times as much.</summary>
    public CountedPrefix? InnermostOf(ReadOnlySpan<byte> key)
    {
        foreach ((int length, byte last) in _endings)
        {
            if (length <= key.Length && key[length - 1] == last && _byName.TryGetValue(key[..length], out CountedPrefix? found))
                return found;
        }

        return _whole;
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
