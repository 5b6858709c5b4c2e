using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Space;

/// <summary>
/// Adds up keys by prefix in one pass. The keys come in order, so only the prefixes of the last key are open. Of all others it keeps the top rows.
/// </summary>
/// <remarks>
/// A prefix's level is its number of segments after the query's prefix. The level of the response is known only at the end, because each key can
/// shorten what all keys share. So there is a table for each level that can still become that level: at most the query's depth.
/// </remarks>
internal sealed class SpaceTally(SpaceQuery query)
{
    private const int BulkLevelsMax = 16;

    private readonly byte[] _last = new byte[SpaceQuery.NameBytesMax];
    private readonly OpenPrefix[] _open = new OpenPrefix[SpaceQuery.NameBytesMax + 1];
    private readonly Dictionary<int, Table> _tables = [];
    private readonly SpaceRow?[] _fullest = new SpaceRow?[BulkLevelsMax + 1];
    private readonly TopRows _largestKeys = new(query.Limit);
    private readonly TopRows _mostWrittenKeys = new(query.Limit);

    /// <summary>The level of the last key's longest prefix.</summary>
    private int _level;

    /// <summary>The level of the longest prefix of all keys; −1 before the first key.</summary>
    private int _shared = -1;

    /// <summary>Adds a key that has the query's prefix and is after all earlier ones.</summary>
    /// <param name="key">The key, or at least one byte more of it than <see cref="SpaceQuery.NameBytesMax"/>.</param>
    /// <param name="amounts">Its numbers.</param>
    public void Add(ReadOnlySpan<byte> key, in SpaceAmounts amounts)
    {
        ReadOnlySpan<byte> name = key[..Math.Min(key.Length, SpaceQuery.NameBytesMax)];
        int common = name.CommonPrefixLength(_last);
        while (_level > 0 && _open[_level].Length > common)
            Close();
        name.CopyTo(_last);
        OpenPrefixesOf(name);
        if (_shared < 0)
            _shared = _level;

        _open[_level].Amounts += amounts;
        for (int level = _level + 1; level <= _shared + query.Depth; level++)
            TableAt(level).Add(key, isKey: true, amounts);
        _largestKeys.Offer(amounts.LiveBytes, key, isKey: true, amounts);
        _mostWrittenKeys.Offer(amounts.Writes, key, isKey: true, amounts);
    }

    /// <summary>Ends the count. The response has only rows.</summary>
    public SpaceResponse Finish()
    {
        int shared = Math.Max(0, _shared);
        while (_level > shared)
            Close();
        SpaceRow total = _open[shared].Amounts.ToRow(shared == 0 ? query.Prefix.Span : _last.AsSpan(0, _open[shared].Length), isKey: false);
        Table table = TableAt(shared + DepthOf(shared, total));
        SpaceResponse response = new()
        {
            Total = total,
            Prefixes = { table.Largest.Rows },
            MostWrittenPrefixes = { table.MostWritten.Rows },
            LargestKeys = { _largestKeys.Rows },
            MostWrittenKeys = { _mostWrittenKeys.Rows },
            Bulk = BulkOf(total),
        };
        response.Others = SpaceAmounts.Rest(total, response.Prefixes).ToRow([], isKey: false);
        response.OtherPrefixes = table.Rows - response.Prefixes.Count;
        return response;
    }

    private void OpenPrefixesOf(ReadOnlySpan<byte> name)
    {
        ReadOnlySpan<byte> separator = query.Separator.Span;
        int length = _level == 0 ? query.Prefix.Length : _open[_level].Length;
        // A separator at the start of a key belongs to the first segment.
        if (length == 0 && name.StartsWith(separator))
            length = separator.Length;
        while (name[length..].IndexOf(separator) is >= 0 and int found)
        {
            length += found + separator.Length;
            _open[++_level] = new OpenPrefix { Length = length };
        }
    }

    private void Close()
    {
        int level = _level--;
        SpaceAmounts amounts = _open[level].Amounts;
        ReadOnlySpan<byte> name = _last.AsSpan(0, _open[level].Length);
        _open[_level].Amounts += amounts;
        if (level == _shared)
            _tables.Remove(_shared-- + query.Depth);
        if (level <= _shared + query.Depth)
            TableAt(level).Add(name, isKey: false, amounts);
        if (level <= BulkLevelsMax && amounts.LiveBytes > (_fullest[level]?.LiveBytes ?? 0))
            _fullest[level] = amounts.ToRow(name, isKey: false);
    }

    private Table TableAt(int level) => _tables.TryGetValue(level, out Table? table) ? table : _tables[level] = new Table(query.Limit);

    private int DepthOf(int shared, SpaceRow total)
    {
        int depth = query.IsDepthAutomatic ? 1 : query.Depth;
        while (depth < query.Depth && TableAt(shared + depth).IsMostlyOnePrefix(total) && TableAt(shared + depth + 1).Prefixes > 0)
            depth++;
        return depth;
    }

    private SpaceRow? BulkOf(SpaceRow total)
    {
        if (_fullest.LastOrDefault(row => row?.LiveBytes * 4 >= total.LiveBytes) is { } bulk)
            return bulk;
        return total is { Name.IsEmpty: false, Keys: > 0 } ? total : null;
    }

    private struct OpenPrefix
    {
        public int Length;

        /// <summary>The keys so far, except those of longer prefixes that are open.</summary>
        public SpaceAmounts Amounts;
    }

    /// <summary>The prefixes of one level, and the keys that have fewer segments.</summary>
    private sealed class Table(int limit)
    {
        private long _prefixBytes;

        public TopRows Largest { get; } = new(limit);

        public TopRows MostWritten { get; } = new(limit);

        public long Rows { get; private set; }

        public long Prefixes { get; private set; }

        public bool IsMostlyOnePrefix(SpaceRow total) => Prefixes == 1 && _prefixBytes * 2 > SpaceAmounts.Of(total).Bytes;

        public void Add(ReadOnlySpan<byte> name, bool isKey, in SpaceAmounts amounts)
        {
            Rows++;
            Largest.Offer(amounts.Bytes, name, isKey, amounts);
            MostWritten.Offer(amounts.Writes, name, isKey, amounts);
            if (isKey)
                return;
            Prefixes++;
            _prefixBytes += amounts.Bytes;
        }
    }
}
