using System.Runtime.CompilerServices;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Routing;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>
/// Reads, writes and deletes keys. The bytes of keys and values are not copied: do not change them until the call has completed. A write is
/// applied at most once. If its answer is lost, the client asks Tenet for it; if that fails, or at etcd, the call throws <see cref="OutcomeUnknownException"/>.
/// </summary>
public sealed class Kv
{
    private const int PageKeys = 1000;

    private readonly ClientInvoker _invoker;
    private readonly CallOptions _options;

    internal Kv(ClientInvoker invoker, CallOptions options) => (_invoker, _options) = (invoker, options);

    /// <summary>Gets a key; null if it does not exist.</summary>
    public Task<KeyValue?> GetAsync(string key, RangeOptions? options = null, CancellationToken cancellation = default) =>
        GetAsync(KeyRange.Single(key), options, cancellation);

    /// <inheritdoc cref="GetAsync(string, RangeOptions?, CancellationToken)"/>
    public Task<KeyValue?> GetAsync(ReadOnlyMemory<byte> key, RangeOptions? options = null, CancellationToken cancellation = default) =>
        GetAsync(KeyRange.Single(key), options, cancellation);

    /// <summary>Gets the keys of a range in one response.</summary>
    public async Task<RangeResult> RangeAsync(KeyRange range, RangeOptions? options = null, CancellationToken cancellation = default)
    {
        RangeRequest request = (options ?? RangeOptions.Default).ToRequest(range);
        return RangeResult.From(await _invoker.UnaryAsync(KvMethods.Range, request, _options, cancellation).ConfigureAwait(false));
    }

    /// <summary>Gets the keys of a range page by page, all at the same revision. For ranges of any size.</summary>
    /// <remarks>
    /// <see cref="RangeOptions.Limit"/> is the size of a page. Pages need the order of keys, ascending or descending: with another
    /// <see cref="RangeOptions.Sort"/> all keys come in one response.
    /// </remarks>
    /// <exception cref="RevisionCompactedException">The revision was compacted, or the cluster restored, during the scan.</exception>
    public async IAsyncEnumerable<KeyValue> ScanAsync(KeyRange range, RangeOptions? options = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        RangeOptions page = options ?? RangeOptions.Default;
        page = page with { Limit = page.Sort is not (null or SortBy.Key) ? 0 : page.Limit == 0 ? PageKeys : page.Limit };
        Epoch? epoch = null;
        while (true)
        {
            RangeResponse response = await ReadPageAsync(page.ToRequest(range), isFirst: epoch is null, cancellation).ConfigureAwait(false);
            epoch ??= _invoker.Pool.History!.Current;
            if (epoch.HasEnded)
                throw new RevisionCompactedException(StatusCode.OutOfRange, $"{epoch.End}; start the scan again");
            foreach (Protocol.Mvccpb.KeyValue item in response.Kvs)
                yield return new KeyValue(item);
            if (!response.More || response.Kvs.Count == 0)
                yield break;
            range = page.Descending ? range.Before(response.Kvs[^1].Key) : range.After(response.Kvs[^1].Key);
            page = page.Revision == 0 ? page with { Revision = response.Header.Revision } : page;
        }
    }

    /// <summary>Writes a key.</summary>
    public Task<PutResult> PutAsync(string key, string value, PutOptions? options = null, CancellationToken cancellation = default) =>
        PutAsync(Bytes.Of(key), Bytes.Of(value), options, cancellation);

    /// <inheritdoc cref="PutAsync(string, string, PutOptions?, CancellationToken)"/>
    public Task<PutResult> PutAsync(string key, ReadOnlyMemory<byte> value, PutOptions? options = null, CancellationToken cancellation = default) =>
        PutAsync(Bytes.Of(key), Bytes.Of(value), options, cancellation);

    /// <inheritdoc cref="PutAsync(string, string, PutOptions?, CancellationToken)"/>
    public Task<PutResult> PutAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, PutOptions? options = null, CancellationToken cancellation = default) =>
        PutAsync(Bytes.Of(key), Bytes.Of(value), options, cancellation);

    /// <summary>Deletes a key. Returns true if it existed.</summary>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) => DeleteOneAsync(KeyRange.Single(key), cancellation);

    /// <inheritdoc cref="DeleteAsync(string, CancellationToken)"/>
    public Task<bool> DeleteAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) => DeleteOneAsync(KeyRange.Single(key), cancellation);

    /// <summary>Deletes the keys of a range in one revision.</summary>
    /// <param name="range">The range.</param>
    /// <param name="previous">True to include the deleted keys and values in the result.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<DeleteResult> DeleteAsync(KeyRange range, bool previous = false, CancellationToken cancellation = default)
    {
        DeleteRangeRequest request = new() { Key = range.Key, RangeEnd = range.End, PrevKv = previous };
        return DeleteResult.From(await _invoker.UnaryAsync(KvMethods.DeleteRange, request, _options, cancellation).ConfigureAwait(false));
    }

    /// <summary>Starts to build a transaction. It is executed in one revision, completely or not at all.</summary>
    public Txn Txn() => new(_invoker, _options);

    /// <summary>Compacts the store: removes the history before a revision.</summary>
    /// <param name="revision">The first revision to keep.</param>
    /// <param name="physical">True to wait until the history is removed from the database.</param>
    /// <param name="cancellation">Cancels the call. The compaction continues.</param>
    public Task CompactAsync(long revision, bool physical = false, CancellationToken cancellation = default) =>
        _invoker.UnaryAsync(KvMethods.Compact, new CompactionRequest { Revision = revision, Physical = physical }, physical ? CallOptions.None : _options, cancellation);

    internal async Task<PutResult> PutAsync(ByteString key, ByteString value, PutOptions? options, CancellationToken cancellation)
    {
        if (options?.Problem is { } problem)
            throw new ArgumentException(problem, nameof(options));
        PutRequest request = Operation.PutRequest(key, value, options ?? PutOptions.Default);
        PutResponse response = options?.TimeToLive is { } timeToLive
            ? await ExpiringPut.SendAsync(_invoker, request, timeToLive, _options, cancellation).ConfigureAwait(false)
            : await _invoker.UnaryAsync(KvMethods.Put, request, _options, cancellation).ConfigureAwait(false);
        return new PutResult(response.Header.Revision, KeyValue.From(response.PrevKv));
    }

    private async Task<KeyValue?> GetAsync(KeyRange key, RangeOptions? options, CancellationToken cancellation)
    {
        RangeRequest request = (options ?? RangeOptions.Default).ToRequest(key);
        RangeResponse response = await _invoker.UnaryAsync(KvMethods.Range, request, _options, cancellation).ConfigureAwait(false);
        return response.Kvs.Count == 0 ? null : new KeyValue(response.Kvs[0]);
    }

    private async Task<RangeResponse> ReadPageAsync(RangeRequest request, bool isFirst, CancellationToken cancellation)
    {
        try
        {
            return await _invoker.UnaryAsync(KvMethods.Range, request, _options, cancellation).ConfigureAwait(false);
        }
        catch (CallException refusal) when (!isFirst && refusal.Reason == Reason.FutureRevision)
        {
            // The first page was read at this revision, so the scan has to start again.
            throw new RevisionCompactedException(refusal.Code, refusal.Message, refusal);
        }
    }

    private async Task<bool> DeleteOneAsync(KeyRange key, CancellationToken cancellation) =>
        (await DeleteAsync(key, previous: false, cancellation).ConfigureAwait(false)).Deleted > 0;
}
