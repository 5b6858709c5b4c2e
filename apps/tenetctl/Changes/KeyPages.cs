using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Text;
using Tenet.Protocol.Etcdserverpb;
using KeyValue = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Changes;

/// <summary>Reads a range of any size as it was at one revision, in pages of a few megabytes.</summary>
internal sealed class KeyPages(Session session, ByteString key, ByteString end)
{
    private const long PageBytes = 4 << 20;
    private const int PageBytesMax = 64 << 20;

    // etcd counts the rest of the range for each page, so small pages are slow.
    private const long PageKeysMax = 20_000;

    /// <summary>Gets the cluster's ID and its current revision.</summary>
    /// <exception cref="CallException">The call failed.</exception>
    public async Task<ResponseHeader> HeaderAsync() => (await session.TryCallAsync(KvMethods.Range, new() { Key = key, CountOnly = true }, session.Bounded)).Header;

    /// <summary>Reads the keys in order.</summary>
    /// <param name="clusterId">The cluster that must answer.</param>
    /// <param name="revision">The revision, which is above 0.</param>
    /// <exception cref="RevisionCompactedException">The revision was compacted before or during the reading.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public async IAsyncEnumerable<KeyValue> ReadAsync(ulong clusterId, long revision)
    {
        RangeRequest request = new() { Key = key, RangeEnd = end, Revision = revision, Limit = 32 };
        while (true)
        {
            RangeResponse page = await ReadPageAsync(request);
            if (page.Header.ClusterId != clusterId)
                throw new CommandException(ExitCode.Error, $"the endpoints belong to two clusters, {HexId.Text(clusterId)} and {HexId.Text(page.Header.ClusterId)}. Name the members of one");
            foreach (KeyValue pair in page.Kvs)
                yield return pair;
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
            CallOptions options = request.Limit > 1 ? session.Bounded with { ReceiveBytesMax = PageBytesMax } : session.Bounded;
            try
            {
                return await session.Calls.UnaryAsync(KvMethods.Range, request, options, session.Cancellation);
            }
            catch (CallException failure) when (request.Limit > 1 && (failure is TooLargeException || failure.IsTooLarge))
            {
                request.Limit = Math.Max(1, request.Limit / 8);
            }
        }
    }
}
