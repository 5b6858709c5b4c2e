using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Etcdserverpb;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Reading;

/// <summary>Reads a range of any size as it was at one revision, in pages of a few megabytes.</summary>
internal sealed class KeyPages(ClusterLink link, KeySpan range)
{
    // etcd counts the rest of the range for each page, so small pages are slow.
    private const long PageKeysMax = 20_000;

    /// <summary>About the size of a page.</summary>
    public long PageBytes { get; init; } = link.Allowance is null ? 4 << 20 : 128 << 10;

    private int PageBytesMax => link.Allowance is null ? 64 << 20 : 1 << 20;

    /// <summary>Reads the keys in order.</summary>
    /// <param name="revision">The revision, which is above 0.</param>
    /// <exception cref="RevisionCompactedException">The revision was compacted before or during the reading.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public async IAsyncEnumerable<Pair> ReadAsync(long revision)
    {
        await foreach (RangeResponse page in ReadPagesAsync(new() { Revision = revision }))
        {
            foreach (Pair pair in page.Kvs)
                yield return pair;
        }
    }

    /// <summary>Reads the pages in order.</summary>
    /// <param name="request">The revision and the filters, which may change between pages. It gets the range and the limit of each page.</param>
    /// <exception cref="CallException">A call failed.</exception>
    public async IAsyncEnumerable<RangeResponse> ReadPagesAsync(RangeRequest request)
    {
        (request.Key, request.RangeEnd, request.Limit) = (range.Key, range.End, 32);
        while (true)
        {
            RangeResponse page = await ReadPageAsync(request);
            link.Checked(page.Header);
            yield return page;
            if (!page.More)
                yield break;
            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            request.Limit = Math.Clamp(page.Kvs.Count * PageBytes / page.CalculateSize(), 1, Math.Min(request.Limit * 8, PageKeysMax));
        }
    }

    private async Task<RangeResponse> ReadPageAsync(RangeRequest request)
    {
        while (true)
        {
            CallOptions options = request.Limit > 1 ? link.Bounded with { ReceiveBytesMax = PageBytesMax } : link.Bounded;
            try
            {
                return await link.Calls.UnaryAsync(KvMethods.Range, request, options, link.Cancellation);
            }
            catch (CallException failure) when (request.Limit > 1 && (failure is TooLargeException || failure.IsTooLarge))
            {
                request.Limit = Math.Max(1, request.Limit / 8);
            }
        }
    }
}
