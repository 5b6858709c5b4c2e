using Google.Protobuf;
using Google.Protobuf.Collections;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;
using Tenet.Proxy.Owning;

namespace Tenet.Proxy.Keys;

/// <summary>
/// The KV service. It adds the namespace to keys, and may answer serializable reads of callers without a token from the cache.
/// </summary>
internal sealed class KvProxy(Upstream upstream, KeyPrefix prefix, RangeCache? cache, RevisionOrder? order, LeasingKv? leasing, ProxyMetrics metrics)
{
    public IReadOnlyList<Method> Rows =>
    [
        MethodRows.Piecewise(KvMethods.Range, RangeAsync),
        new ServerStreamMethod<RangeRequest, RangeStreamResponse>(
            KvMethods.RangeStream.Path, KvMethods.RangeStream.RequestCodec, KvMethods.RangeStream.ResponseCodec, RangeStreamAsync),
        MethodRows.Piecewise(KvMethods.Put, PutAsync),
        MethodRows.Piecewise(KvMethods.DeleteRange, DeleteRangeAsync),
        MethodRows.Piecewise(KvMethods.Txn, TxnAsync),
        MethodRows.Unary(KvMethods.Compact, CompactAsync),
    ];

    private async ValueTask<Answer<RangeResponse>> RangeAsync(RangeRequest request, CallContext context)
    {
        Caller caller = Caller.Of(context);
        prefix.Add(request);
        if (leasing is not null && await leasing.RangeAsync(request, caller, context.Cancellation) is { } owned)
        {
            order?.Saw(owned.Header?.Revision ?? 0);
            prefix.Strip(owned);
            return new Answer<RangeResponse>(owned);
        }

        if (cache is null || !caller.IsAnonymous)
            return await AskRangeAsync(request, caller, context);

        bool serializable = request.Serializable;
        // A linearizable response is also cached for later serializable reads.
        request.Serializable = true;
        ByteString name = request.ToByteString();
        if (serializable)
        {
            if (cache.Find(name) is { } kept)
            {
                metrics.CacheHits.Add(1);
                return new Answer<RangeResponse>(kept);
            }

            metrics.CacheMisses.Add(1);
        }

        request.Serializable = serializable;
        KeyRange range = new(request.Key, request.RangeEnd);
        (long, long) asked = cache.Now;
        Answer<RangeResponse> answer = await AskRangeAsync(request, caller, context);
        if (answer.Message is { } response)
            cache.Add(asked, name, range, response);
        return answer;
    }

    private async ValueTask<Answer<RangeResponse>> AskRangeAsync(RangeRequest request, Caller caller, CallContext context)
    {
        ValueTask<Answer<RangeResponse>> Ask() => request.RangeEnd.IsEmpty || request.CountOnly
            ? upstream.BeginSmallReadAsync(KvMethods.Range, request, caller, context.Account, context.Cancellation)
            : upstream.BeginAsync(KvMethods.Range, request, caller, context.Account, context.Cancellation);
        Answer<RangeResponse> answer = order is null ? await Ask() : await order.InOrderAsync(Ask, static answer => RevisionOf(answer, answer.Message?.Header), Discard);
        return await StrippedAsync(answer, KvMethods.Range.ResponseCodec, static (prefix, response) => prefix.Strip(response), context);
    }

    private async Task RangeStreamAsync(RangeRequest request, IResponseWriter<RangeStreamResponse> output, CallContext context)
    {
        prefix.Add(request);
        IResponseWriter<RangeStreamResponse> stripping = prefix.IsEmpty ? output : new StrippingWriter(output, prefix);
        await upstream.StreamAsync(KvMethods.RangeStream, request, stripping, Caller.Of(context), context.Cancellation);
    }

    private async ValueTask<Answer<PutResponse>> PutAsync(PutRequest request, CallContext context)
    {
        prefix.Add(request);
        Answer<PutResponse> answer = await WriteAsync<PutResponse>([new KeyRange(request.Key, ByteString.Empty)], static response => response.Header, async () => leasing is null
            ? await AskAsync(KvMethods.Put, request, request.PrevKv, context)
            : new Answer<PutResponse>(await leasing.PutAsync(request, Caller.Of(context), context.Account, context.Cancellation)));
        context.Account.Effect = CallEffect.Executed;
        return await StrippedAsync(answer, KvMethods.Put.ResponseCodec, static (prefix, response) => prefix.Strip(response), context);
    }

    private async ValueTask<Answer<DeleteRangeResponse>> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
    {
        prefix.Add(request);
        Answer<DeleteRangeResponse> answer = await WriteAsync<DeleteRangeResponse>([new KeyRange(request.Key, request.RangeEnd)], static response => response.Header, async () => leasing is null
            ? await AskAsync(KvMethods.DeleteRange, request, request.PrevKv, context)
            : new Answer<DeleteRangeResponse>(await leasing.DeleteRangeAsync(request, Caller.Of(context), context.Account, context.Cancellation)));
        context.Account.Effect = CallEffect.Executed;
        return await StrippedAsync(answer, KvMethods.DeleteRange.ResponseCodec, static (prefix, response) => prefix.Strip(response), context);
    }

    private async ValueTask<Answer<TxnResponse>> TxnAsync(TxnRequest request, CallContext context)
    {
        prefix.Add(request);
        List<KeyRange> written = [];
        AddWritten(request.Success, written);
        AddWritten(request.Failure, written);
        // A client that compares keys may have read outdated values from the cache, so these are discarded.
        List<KeyRange> compared = [.. request.Compare.Select(static compare => new KeyRange(compare.Key, compare.RangeEnd))];
        Answer<TxnResponse> answer = await WriteAsync<TxnResponse>(
            [.. written, .. compared],
            static response => response.Header,
            () => order is not null && IsReadOnly(request) ? order.InOrderAsync(AskOnceAsync, static answer => RevisionOf(answer, answer.Message?.Header), Discard) : AskOnceAsync());
        context.Account.Effect = written.Count > 0 ? CallEffect.Executed : CallEffect.None;
        return await StrippedAsync(answer, KvMethods.Txn.ResponseCodec, static (prefix, response) => prefix.Strip(response), context);

        async ValueTask<Answer<TxnResponse>> AskOnceAsync() => leasing is null || written.Count == 0
            ? await AskAsync(KvMethods.Txn, request, ReturnsPairs(request), context)
            : new Answer<TxnResponse>(await leasing.TxnAsync(request, written, Caller.Of(context), context.Account, context.Cancellation));
    }

    private async ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context)
    {
        try
        {
            return await upstream.CallAsync(KvMethods.Compact, request, Caller.Of(context), context.Cancellation);
        }
        finally
        {
            // The cache may contain revisions that are now compacted.
            cache?.Clear();
        }
    }

    /// <summary>An answer without pairs is small, so it takes the client's cheaper connection.</summary>
    private async ValueTask<Answer<TResponse>> AskAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, bool returnsPairs, CallContext context)
        where TRequest : class
        where TResponse : class
        => returnsPairs
            ? await upstream.BeginAsync(method, request, Caller.Of(context), context.Account, context.Cancellation)
            : new Answer<TResponse>(await upstream.CallAsync(method, request, Caller.Of(context), context.Cancellation));

    /// <summary>Removes the namespace. That changes the length, which gRPC sends first, so it needs the whole answer.</summary>
    private async ValueTask<Answer<TResponse>> StrippedAsync<TResponse>(Answer<TResponse> answer, IMessageCodec<TResponse> codec, Action<KeyPrefix, TResponse> strip, CallContext context)
        where TResponse : class
    {
        if (prefix.IsEmpty)
            return answer;
        TResponse response = await Upstream.WholeAsync(answer, codec, context.Account, context.Cancellation);
        strip(prefix, response);
        return new Answer<TResponse>(response);
    }

    private async ValueTask<Answer<TResponse>> WriteAsync<TResponse>(IReadOnlyList<KeyRange> written, Func<TResponse, ResponseHeader?> headerOf, Func<ValueTask<Answer<TResponse>>> write)
        where TResponse : class
    {
        cache?.Invalidate(written, revision: 0);
        long revision = 0;
        try
        {
            Answer<TResponse> answer = await write();
            revision = RevisionOf(answer, answer.Message is { } response ? headerOf(response) : null);
            order?.Saw(revision);
            return answer;
        }
        finally
        {
            // Again after the write, even if it has failed: another client may have read in the meantime.
            cache?.Invalidate(written, revision);
        }
    }

    private static long RevisionOf<TResponse>(Answer<TResponse> answer, ResponseHeader? ofMessage)
        where TResponse : class
        => answer.Cursor is PassedAnswer passed ? passed.Revision : ofMessage?.Revision ?? 0;

    private static void Discard<TResponse>(Answer<TResponse> answer)
        where TResponse : class
        => answer.Cursor?.Dispose();

    private static bool ReturnsPairs(TxnRequest request) => request.Success.Concat(request.Failure).Any(static operation =>
        operation is { RequestRange.CountOnly: false } or { RequestPut.PrevKv: true } or { RequestDeleteRange.PrevKv: true }
        || (operation.RequestTxn is { } inner && ReturnsPairs(inner)));

    private static void AddWritten(RepeatedField<RequestOp> operations, List<KeyRange> written)
    {
        foreach (RequestOp operation in operations)
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestPut:
                    written.Add(new KeyRange(operation.RequestPut.Key, ByteString.Empty));
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    written.Add(new KeyRange(operation.RequestDeleteRange.Key, operation.RequestDeleteRange.RangeEnd));
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    AddWritten(operation.RequestTxn.Success, written);
                    AddWritten(operation.RequestTxn.Failure, written);
                    break;
            }
        }
    }

    private static bool IsReadOnly(TxnRequest request)
    {
        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            bool reads = operation.RequestCase == RequestOp.RequestOneofCase.RequestRange
                || (operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn && IsReadOnly(operation.RequestTxn));
            if (!reads)
                return false;
        }

        return true;
    }
}
