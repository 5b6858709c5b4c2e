using Google.Protobuf;

namespace Tenet.Client.Past.Selecting;

/// <summary>Some keys. A key is selected if it meets all conditions.</summary>
internal sealed class KeySelector
{
    private static readonly Comparer<KeySpan> ByStart = Comparer<KeySpan>.Create(static (one, other) => KeySpan.Order.Compare(one.Key, other.Key));

    private readonly List<KeySpan> _ranges = [];

    /// <param name="ranges">At least one. They may overlap.</param>
    public KeySelector(params IEnumerable<KeySpan> ranges)
    {
        foreach (KeySpan range in ranges.OrderBy(static range => range.Key, KeySpan.Order))
        {
            if (_ranges.Count > 0 && _ranges[^1].Contains(range.Key))
                _ranges[^1] = _ranges[^1].Through(range);
            else
                _ranges.Add(range);
        }
    }

    /// <summary>The ranges to read, in order. They do not overlap.</summary>
    public IReadOnlyList<KeySpan> Ranges => _ranges;

    /// <summary>One range that has all of them.</summary>
    public KeySpan Hull => _ranges[0].Through(_ranges[^1]);

    /// <summary>Null if the ranges alone decide.</summary>
    public Func<ByteString, bool>? Filter { get; init; }

    public bool Contains(ByteString key) => IsInRanges(key) && Filter?.Invoke(key) != false;

    private bool IsInRanges(ByteString key)
    {
        int found = _ranges.BinarySearch(KeySpan.Single(key), ByStart);
        int last = found >= 0 ? found : ~found - 1;
        return last >= 0 && _ranges[last].Contains(key);
    }
}
