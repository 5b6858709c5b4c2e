using Google.Protobuf;
using Tenet.Undo.Kubernetes;

namespace Tenet.Undo.Selecting;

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

    public KeyPattern? Pattern { get; init; }

    /// <summary>A namespace of Kubernetes, and the API server's <c>--etcd-prefix</c> with a slash at its end.</summary>
    public (string Name, ByteString Root)? Namespace { get; init; }

    public bool Contains(ByteString key) => IsInRanges(key) && Pattern?.Matches(key.Span) != false && IsInNamespace(key.Span);

    private bool IsInRanges(ByteString key)
    {
        int found = _ranges.BinarySearch(KeySpan.Single(key), ByStart);
        int last = found >= 0 ? found : ~found - 1;
        return last >= 0 && _ranges[last].Contains(key);
    }

    private bool IsInNamespace(ReadOnlySpan<byte> key) =>
        Namespace is not var (name, root) || (key.StartsWith(root.Span) && KubernetesKeys.IsInNamespace(key[root.Length..], name));
}
