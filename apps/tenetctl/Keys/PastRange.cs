using Google.Protobuf;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using SortOrder = Tenet.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Tenet.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Tenet.Ctl.Keys;

/// <summary>Answers a range request for a compacted revision as a member would have (docs/spec/api.md). The archive gives only whole ranges.</summary>
internal static class PastRange
{
    /// <summary>A sort by value holds this much of each value, and reads the rest only to break a tie.</summary>
    private const int SortedBytes = 64;

    /// <returns>False if the revision is not compacted.</returns>
    public static async Task<bool> TryFromArchiveAsync(ClusterLink link, KeySelector keys, RangeRequest request, RangeAnswer answer)
    {
        ResponseHeader header = await link.HeaderAsync(keys);
        using StateReader state = new(link, keys, request.Revision);
        await state.ReachAsync();
        if (state.Archived is not { } archived)
            return false;
        answer.Add(new RangeResponse { Header = header, Count = archived.Count });
        if (!request.CountOnly)
            AddPairs(archived, request, answer);
        return true;
    }

    /// <summary>Selects and sorts the positions of the keys, so that the values stay in the spool.</summary>
    private static void AddPairs(ChangeSpool archived, RangeRequest request, RangeAnswer answer)
    {
        KeyValue PairAt(long position) => archived.ReadAt(position).After!;

        int limit = request.Limit is > 0 and < int.MaxValue ? (int)request.Limit : int.MaxValue - 1;
        IEnumerable<long> positions = archived.PositionsOf(change => Passes(change.After!, request));

        // The spool is in the order of the keys, so only that order can stop early.
        if (request is { SortTarget: SortTarget.Key, SortOrder: not SortOrder.Descend })
            positions = positions.Take(limit + 1);
        List<long> found = [.. positions];
        answer.Summary.More = found.Count > limit;
        foreach (KeyValue pair in Sorted(found, PairAt, request).Take(limit).Select(PairAt))
            answer.Add(request.KeysOnly ? KeyOnly(pair) : pair);
    }

    private static bool Passes(KeyValue pair, RangeRequest request) =>
        IsWithin(pair.ModRevision, request.MinModRevision, request.MaxModRevision) && IsWithin(pair.CreateRevision, request.MinCreateRevision, request.MaxCreateRevision);

    private static bool IsWithin(long revision, long least, long most) => revision >= least && (most == 0 || revision <= most);

    private static KeyValue KeyOnly(KeyValue pair) => new(pair) { Value = ByteString.Empty };

    private static ByteString Beginning(ByteString value) => ByteString.CopyFrom(value.Span[..Math.Min(value.Length, SortedBytes)]);

    private static IOrderedEnumerable<long> Sorted(List<long> positions, Func<long, KeyValue> pairAt, RangeRequest request)
    {
        bool descends = request.SortOrder == SortOrder.Descend;
        IOrderedEnumerable<long> By<T>(Func<long, T> rank, IComparer<T>? order = null) => descends ? positions.OrderByDescending(rank, order) : positions.OrderBy(rank, order);

        Comparer<long> wholeValues = Comparer<long>.Create((one, other) => KeySpan.Order.Compare(pairAt(one).Value, pairAt(other).Value));
        return request.SortTarget switch
        {
            SortTarget.Create => By(at => pairAt(at).CreateRevision),
            SortTarget.Mod => By(at => pairAt(at).ModRevision),
            SortTarget.Version => By(at => pairAt(at).Version),
            SortTarget.Value => By(at => Beginning(pairAt(at).Value), KeySpan.Order).CreateOrderedEnumerable(static at => at, wholeValues, descends),
            // The spool is in the order of the keys.
            _ => By(static at => at),
        };
    }
}
