using System.Text;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.State.Tests.Mvcc;

/// <summary>The model that <see cref="SpaceScan"/> is compared with. It groups all records of the file, and does not use the index.</summary>
internal static class NaiveSpace
{
    public static SpaceResponse Count(Backend backend, SpaceRequest request, long revision, long compacted)
    {
        string prefix = request.Prefix.ToString(Encoding.Latin1);
        string separator = request.Separator.ToString(Encoding.Latin1);
        SpaceRow[] keys = [.. Keys(backend, revision, compacted).Where(key => Name(key).StartsWith(prefix, StringComparison.Ordinal))];
        string shared = keys.Take(1).SelectMany(key => PrefixesOf(Name(key), prefix, separator))
            .LastOrDefault(candidate => keys.All(key => Name(key).StartsWith(candidate, StringComparison.Ordinal))) ?? prefix;
        SpaceRow[] rows =
        [
            .. keys.GroupBy(key => PrefixesOf(Name(key), shared, separator).Skip(request.Depth - 1).FirstOrDefault() is { } name ? (name, false) : (Name(key), true))
                .Select(static group => Sum(group.Key.Item1, group, isKey: group.Key.Item2)),
        ];
        SpaceRow[] largest = Top(rows, static row => row.LiveBytes + row.HistoryBytes);
        SpaceRow total = Sum(shared, keys);
        return new()
        {
            Header = new() { Revision = revision },
            CompactRevision = compacted,
            Total = total,
            Prefixes = { largest },
            Others = Sum("", rows.Except(largest)),
            OtherPrefixes = rows.Length - largest.Length,
            MostWrittenPrefixes = { Top(rows, static row => row.Writes) },
            LargestKeys = { Top(keys, static row => row.LiveBytes) },
            MostWrittenKeys = { Top(keys, static row => row.Writes) },
            Bulk = keys.SelectMany(key => PrefixesOf(Name(key), shared, separator).Prepend(shared).Select((name, level) => (name, level, key)))
                .GroupBy(static one => (one.name, one.level), static one => one.key)
                .Select(static group => (group.Key.level, Row: Sum(group.Key.name, group)))
                .Where(one => one.Row is { Name.IsEmpty: false, Keys: > 0 } && one.Row.LiveBytes * 4 >= total.LiveBytes)
                .OrderByDescending(static one => (one.level, one.Row.LiveBytes)).Select(static one => one.Row).FirstOrDefault(),
        };

        SpaceRow[] Top(SpaceRow[] all, Func<SpaceRow, long> measure) => [.. all.Where(row => measure(row) > 0).OrderByDescending(measure).Take(request.Limit)];
    }

    private static string Name(SpaceRow row) => row.Name.ToString(Encoding.Latin1);

    private static IEnumerable<string> PrefixesOf(string key, string prefix, string separator)
    {
        int at = prefix.Length == 0 && key.StartsWith(separator, StringComparison.Ordinal) ? separator.Length : prefix.Length;
        while (key.IndexOf(separator, at, StringComparison.Ordinal) is >= 0 and int found)
            yield return key[..(at = found + separator.Length)];
    }

    private static SpaceRow Sum(string name, IEnumerable<SpaceRow> rows, bool isKey = false) => new()
    {
        Name = StoreFixture.Bytes(name),
        IsKey = isKey,
        Keys = rows.Sum(static row => row.Keys),
        LiveBytes = rows.Sum(static row => row.LiveBytes),
        HistoryBytes = rows.Sum(static row => row.HistoryBytes),
        Writes = rows.Sum(static row => row.Writes),
    };

    private static SpaceRow[] Keys(Backend backend, long revision, long compacted)
    {
        SortedDictionary<string, SpaceRow> keys = new(StringComparer.Ordinal);
        using BackendRead read = backend.OpenRead();
        for (BackendCursor cursor = read.Scan(Bucket.Key, []); cursor.MoveNext();)
        {
            Assert.True(Revision.TryRead(cursor.Key, out Revision at, out bool isDeletion));
            if (at.Main > revision)
                break;
            string name = KeyValue.Parser.ParseFrom(cursor.Value).Key.ToString(Encoding.Latin1);
            SpaceRow row = keys[name] = keys.GetValueOrDefault(name) ?? Sum(name, [], isKey: true);
            row.HistoryBytes += row.LiveBytes + (isDeletion ? cursor.Value.Length : 0);
            row.LiveBytes = isDeletion ? 0 : cursor.Value.Length;
            row.Keys = isDeletion ? 0 : 1;
            row.Writes += at.Main > compacted ? 1 : 0;
        }

        return [.. keys.Values];
    }
}
