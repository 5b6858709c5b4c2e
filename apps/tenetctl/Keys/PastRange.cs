using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Undo.Reading;
using Tenet.Undo.Selecting;
using SortOrder = Tenet.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Tenet.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Tenet.Ctl.Keys;

/// <summary>Answers a range request for a compacted revision as a member would have (docs/spec/api.md). The archive gives only whole ranges.</summary>
internal static class PastRange
{
    /// <returns>Null if the revision is not compacted.</returns>
    public static async Task<RangeResponse?> FromArchiveAsync(ClusterLink link, KeySelector keys, RangeRequest request)
    {
        ResponseHeader header = await link.HeaderAsync(keys);
        using StateReader state = new(link, keys, request.Revision);
        await state.ReachAsync();
        if (!state.IsArchived)
            return null;
        RangeResponse response = new() { Header = header, Count = await state.ReadAsync().LongCountAsync() };
        if (request.CountOnly)
            return response;
        int limit = request.Limit is > 0 and < int.MaxValue ? (int)request.Limit : int.MaxValue - 1;
        IAsyncEnumerable<KeyValue> pairs = state.ReadAsync().Where(pair => Passes(pair, request));

        // As in etcd, the limit comes before the sorting unless an order or a filter is given.
        if (request is { SortOrder: SortOrder.None, MinModRevision: 0, MaxModRevision: 0, MinCreateRevision: 0, MaxCreateRevision: 0 })
            pairs = pairs.Take(limit + 1);
        List<KeyValue> found = await pairs.ToListAsync();
        response.More = found.Count > limit;
        response.Kvs.AddRange(Sorted(found, request).Take(limit).Select(pair => request.KeysOnly ? KeyOnly(pair, request) : pair));
        return response;
    }

    private static bool Passes(KeyValue pair, RangeRequest request) =>
        IsWithin(pair.ModRevision, request.MinModRevision, request.MaxModRevision) && IsWithin(pair.CreateRevision, request.MinCreateRevision, request.MaxCreateRevision);

    private static bool IsWithin(long revision, long least, long most) => revision >= least && (most == 0 || revision <= most);

    private static KeyValue KeyOnly(KeyValue pair, RangeRequest request) => new(pair) { Value = ByteString.Empty, Lease = request.SortTarget == SortTarget.Value ? pair.Lease : 0 };

    private static IOrderedEnumerable<KeyValue> Sorted(List<KeyValue> pairs, RangeRequest request)
    {
        Comparer<KeyValue> order = Comparer<KeyValue>.Create((one, other) => request.SortTarget switch
        {
            SortTarget.Create => one.CreateRevision.CompareTo(other.CreateRevision),
            SortTarget.Mod => one.ModRevision.CompareTo(other.ModRevision),
            SortTarget.Version => one.Version.CompareTo(other.Version),
            SortTarget.Value => KeySpan.Order.Compare(one.Value, other.Value),
            _ => KeySpan.Order.Compare(one.Key, other.Key),
        });
        return request.SortOrder == SortOrder.Descend ? pairs.OrderDescending(order) : pairs.Order(order);
    }
}
