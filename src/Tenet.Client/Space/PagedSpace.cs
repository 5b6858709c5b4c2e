using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past;
using Tenet.Client.Past.Reading;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Space;

/// <summary>Is told how far <see cref="PagedSpace"/> is.</summary>
internal interface IPagingProgress
{
    void Begun(long keys, long revision);

    /// <summary>Called for each key, with the sums so far.</summary>
    void Read(long keys, long bytes);

    /// <summary>A compaction has removed the revision, and the reading will begin again.</summary>
    void Compacted();
}

/// <summary>Counts the current keys of a member that cannot count them itself, by reading them at one revision.</summary>
internal sealed class PagedSpace(ClusterLink link, IPagingProgress? progress)
{
    public const int AttemptsMax = 5;

    /// <exception cref="RevisionCompactedException">A compaction has ended each attempt.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    /// <exception cref="UndoException">The endpoints belong to two clusters.</exception>
    public async Task<SpaceResponse> CountAsync(SpaceQuery query)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await ReadAsync(query).ConfigureAwait(false);
            }
            catch (RevisionCompactedException) when (attempt < AttemptsMax)
            {
                progress?.Compacted();
            }
        }
    }

    private async Task<SpaceResponse> ReadAsync(SpaceQuery query)
    {
        ByteString start = query.Prefix.IsEmpty ? ByteString.CopyFrom(0) : query.Prefix;
        ByteString end = PrefixRange.EndOf(query.Prefix);
        RangeResponse all = await link.CallAsync(KvMethods.Range, new() { Key = start, RangeEnd = end, CountOnly = true }).ConfigureAwait(false);
        progress?.Begun(all.Count, all.Header.Revision);

        SpaceTally tally = new(query);
        (long keys, long bytes) = (0, 0);
        await foreach (Pair pair in new KeyPages(link, new(start, end)).ReadAsync(link.Checked(all.Header).Revision).ConfigureAwait(false))
        {
            int size = pair.CalculateSize();
            tally.Add(pair.Key.Span, new SpaceAmounts(1, size, 0, 0));
            (keys, bytes) = (keys + 1, bytes + size);
            progress?.Read(keys, bytes);
        }

        SpaceResponse space = tally.Finish();
        space.Header = all.Header;
        return space;
    }
}
