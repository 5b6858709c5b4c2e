using System.Runtime.InteropServices;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.State.Mvcc;

namespace Tenet.Server.Gate;

/// <summary>The line about a unary call that took long or has a very large answer (docs/spec/api.md, 8.2). Values are never written, only their sizes.</summary>
internal static class RequestStatistics
{
    private const long LargeAnswerBytes = 16 << 20;

    /// <summary>The first key of a request; null if it has none.</summary>
    public static ByteString? KeyOf(IMessage request) => request switch
    {
        RangeRequest range => range.Key,
        PutRequest put => put.Key,
        TxnRequest transaction => KeyOf(transaction),
        DeleteRangeRequest deletion => deletion.Key,
        LockRequest locking => locking.Name,
        CampaignRequest campaign => campaign.Name,
        _ => null,
    };

    public static void LogIfNotable(LocalMember member, CallContext context, long startedAt, IMessage request, Answer<object> answer, Exception? failure)
    {
        TimeSpan took = member.Clock.GetElapsedTime(startedAt);
        if (took <= member.Options.WarningUnaryRequestDuration && !(answer.Cursor?.Length >= LargeAnswerBytes))
            return;
        (long requestCount, int requestSize, long responseCount, long responseSize) = Counts(request, answer);
        List<LogField> fields =
        [
            new("start time", member.Clock.GetUtcNow() - took),
            new("time spent", took),
            new("remote", context.Peer),
            new("response type", context.Method),
            new("request count", requestCount),
            new("request size", requestSize),
            new("response count", responseCount),
            new("response size", responseSize),
            new("request content", requestSize < 0 ? "" : RequestText.Of(request)),
            new("client", context.Account.Caller.Name),
        ];
        if (failure is not null)
            fields.Add(new("error", context.Account.ShedReason?.Message ?? (failure is OperationCanceledException ? "context canceled or deadline exceeded" : failure.Message)));
        member.Log.Warn("request stats", CollectionsMarshal.AsSpan(fields));
    }

    private static ByteString? KeyOf(TxnRequest request)
    {
        if (request.Compare.Count > 0)
            return request.Compare[0].Key;
        RequestOp? first = request.Success.Count > 0 ? request.Success[0] : request.Failure.FirstOrDefault();
        return first?.RequestRange?.Key ?? first?.RequestPut?.Key ?? first?.RequestDeleteRange?.Key ?? (first?.RequestTxn is { } nested ? KeyOf(nested) : null);
    }

    private static (long RequestCount, int RequestSize, long ResponseCount, long ResponseSize) Counts(IMessage request, Answer<object> answer) =>
        (request, answer.Message) switch
        {
            (RangeRequest range, RangeResult result) => (0, range.CalculateSize(), result.Count, result.EncodedLength),
            (PutRequest put, PutResponse done) => (1, put.CalculateSize(), 0, done.CalculateSize()),
            (DeleteRangeRequest delete, DeleteRangeResponse done) => (0, delete.CalculateSize(), done.Deleted, done.CalculateSize()),
            (TxnRequest txn, TxnResponse done) => Counts(done.Succeeded ? txn.Success : txn.Failure, done),
            (RangeRequest or PutRequest or DeleteRangeRequest or TxnRequest, _) => (request is PutRequest ? 1 : 0, request.CalculateSize(), answer.Cursor?.Count ?? -1, answer.Cursor?.Length ?? 0),
            _ => (-1, -1, -1, -1),
        };

    private static (long RequestCount, int RequestSize, long ResponseCount, long ResponseSize) Counts(RepeatedField<RequestOp> chosen, TxnResponse response)
    {
        int size = 0;
        foreach (RequestOp operation in chosen)
            size += operation.CalculateSize();
        return (chosen.Count, size, 0, response.CalculateSize());
    }
}
