using Google.Protobuf;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.Server.Telemetry;
using Tenet.State.Apply;
using Tenet.State.Mvcc;

namespace Tenet.Server.Services;

/// <summary>etcdserverpb.KV (docs/spec/api.md, 2.2). Refusals leave as <see cref="RefusalException"/>.</summary>
/// <remarks>Each method is an <c>AnswerAsync</c>, which gives a large response as a cursor. The public methods drain it.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class KvService
{
    private const string ProcessedByRaft = "process raft request";

    private readonly LocalMember _member;
    private readonly MemberData _data;
    private readonly MemberRequests _requests;
    private readonly CompactionLoop _compaction;

    internal KvService(LocalMember member, MemberData data, MemberRequests requests, CompactionLoop compaction)
    {
        _member = member;
        _data = data;
        _requests = requests;
        _compaction = compaction;
    }

    /// <summary>Writes one key.</summary>
    public async ValueTask<PutResponse> Put(PutRequest request, CallContext context) => await (await AnswerAsync(request, context)).WholeAsync(context);

    /// <summary>Deletes keys.</summary>
    public async ValueTask<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, CallContext context) => await (await AnswerAsync(request, context)).WholeAsync(context);

    /// <summary>Compares, then does one list of operations or the other, all at one revision.</summary>
    public async ValueTask<TxnResponse> Txn(TxnRequest request, CallContext context) => await (await AnswerAsync(request, context)).WholeAsync(context);

    /// <summary>Drops history below a revision; with <c>physical</c>, completes after it is gone from the disk.</summary>
    public ValueTask<CompactionResponse> Compact(CompactionRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.Compact, CompactAsync, request, context);

    internal async ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context)
    {
        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { Compaction = request }, context);
        CompactionResponse response = Unwrap<CompactionResponse>("Compaction", pending, await pending.Task);
        RequestTrace trace = Traced(pending, "check and update compact revision");
        if (request.Physical)
        {
            await WaitUntilCompactedAsync(request.Revision, context);
            trace.Step("physically apply compaction");
        }

        response.Header = _requests.Headers.Fill(new ResponseHeader());
        _member.Metrics.ObserveRequest("Compaction", true, trace.Elapsed);
        if (trace.IsSlow)
            trace.Log(_member.Log, "compact", new LogField("revision", request.Revision), new LogField("response_revision", response.Header.Revision));
        return response;
    }

    /// <summary>Also waits for the commit, so that the compaction does not start again after a crash.</summary>
    internal async Task WaitUntilCompactedAsync(long revision, CallContext context)
    {
        await _requests.WaitAsync(_compaction.WhenFinished(revision), context);
        await _requests.WaitAsync(_requests.Commits.CommitAsync(), context);
    }

    internal async ValueTask<Answer<PutResponse>> AnswerAsync(PutRequest request, CallContext context)
    {
        (await _requests.Admission.CheckAsync(request)).ThrowIfRefused();
        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { Put = request }, context);
        ApplyOutcome outcome = await pending.Task;
        PutResponse response = Unwrap<PutResponse>("Put", pending, outcome);
        response.Header = _requests.Headers.Fill(response.Header);
        TimeSpan took = _member.Clock.GetElapsedTime(pending.StartedAt);
        _member.Metrics.ObserveRequest("Put", true, took);
        if (RequestTrace.IsLong(took))
        {
            Traced(pending, "store kv pair into bolt db").Log(
                _member.Log,
                "put",
                new LogField("key", RequestText.Key(request.Key)),
                new LogField("req_size", request.CalculateSize()),
                new LogField("response_revision", response.Header.Revision));
        }

        context.Account.Effect = CallEffect.Written;
        return outcome.Pending is { } rest ? await CompleteWriteAsync(response, rest, context) : new(response);
    }

    internal async ValueTask<Answer<DeleteRangeResponse>> AnswerAsync(DeleteRangeRequest request, CallContext context)
    {
        Admission.Check(request).ThrowIfRefused();
        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { DeleteRange = request }, context);
        ApplyOutcome outcome = await pending.Task;
        DeleteRangeResponse response = Unwrap<DeleteRangeResponse>("DeleteRange", pending, outcome);
        response.Header = _requests.Headers.Fill(response.Header);
        RequestTrace trace = Traced(pending, "delete keys from bolt db");
        _member.Metrics.ObserveRequest("DeleteRange", true, trace.Elapsed);
        if (trace.IsSlow)
        {
            trace.Log(
                _member.Log,
                "delete_range",
                new LogField("key", RequestText.Key(request.Key)),
                new LogField("range_end", RequestText.Key(request.RangeEnd)),
                new LogField("deleted", response.Deleted),
                new LogField("response_revision", response.Header.Revision));
        }

        context.Account.Effect = response.Deleted > 0 ? CallEffect.Written : CallEffect.None;
        return outcome.Pending is { } rest ? await CompleteWriteAsync(response, rest, context) : new(response);
    }

    internal async ValueTask<Answer<TxnResponse>> AnswerAsync(TxnRequest request, CallContext context)
    {
        (await _requests.Admission.CheckAsync(request)).ThrowIfRefused();
        bool asksForRevision = KvValidation.AsksForRevision(request);
        if (asksForRevision)
            request = TxnTree.WithoutNegativeRevisions(request);
        if (KvValidation.IsReadOnly(request))
            return await ReadOnlyTxnAsync(request, context);
        if (asksForRevision)
            await RequireRevisionsAsync(request, context);

        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { Txn = request }, context);
        ApplyOutcome outcome = await pending.Task;
        TxnResponse response = Unwrap<TxnResponse>("Txn", pending, outcome);
        response.Header = _requests.Headers.Fill(response.Header);
        RequestTrace trace = Traced(pending, "apply the chosen operations");
        _member.Metrics.ObserveRequest("Txn", true, trace.Elapsed);
        if (trace.IsSlow)
            LogSlowTransaction(in trace, readOnly: false, response);

        context.Account.Effect = HasWritten(response) ? CallEffect.Written : CallEffect.None;
        return outcome.Pending is { } rest ? await CompleteWriteAsync(response, rest, context) : new(response);
    }

    /// <summary>
    /// Refuses a transaction with a range at an unavailable revision before it gets into the log. Members of etcd up to 3.6 skip the ranges of a
    /// transaction that has no local caller, so they would apply its writes while the member that received it refuses all of it. A transaction that the
    /// caller has no permission for is refused when it is applied.
    /// </summary>
    private async ValueTask RequireRevisionsAsync(TxnRequest request, CallContext context)
    {
        await _requests.Reads.WaitAsync(context.Cancellation);
        if (_requests.Access.IsOn && _requests.Access.For(await _requests.Access.IdentifyAsync(context)).Check(request) is not null)
            return;
        using TxnExecution execution = _data.Executor.BeginRead(request);
        execution.Reader = context.Account;
        await _requests.Stepped.RunAsync(execution.Decide(), context);
        execution.CheckRevisions().ThrowIfRefused();
    }

    private static bool HasWritten(TxnResponse transaction)
    {
        for (int i = 0; i < transaction.Responses.Count; i++)
        {
            ResponseOp done = transaction.Responses[i];
            if (done is { ResponsePut: not null } or { ResponseDeleteRange.Deleted: > 0 } || (done.ResponseTxn is { } nested && HasWritten(nested)))
                return true;
        }

        return false;
    }

    private T Unwrap<T>(string kind, PendingRequest pending, ApplyOutcome result)
        where T : class, IMessage
    {
        if (result.Error is not { } refusal)
        {
            pending.Account?.AddWritten(result.Response!);
            return (T)result.Response!;
        }

        _member.Metrics.ObserveRequest(kind, false, _member.Clock.GetElapsedTime(pending.StartedAt));
        throw refusal.ToException();
    }

    private RequestTrace Traced(PendingRequest pending, string applyStep)
    {
        RequestTrace trace = new(_member.Clock) { StartedAt = pending.StartedAt };
        trace.Step(ProcessedByRaft, pending.ApplyStartedAt);
        trace.Step(applyStep, pending.AppliedAt);
        return trace;
    }

    private void LogSlowTransaction(in RequestTrace trace, bool readOnly, TxnResponse response) => trace.Log(
        _member.Log,
        "transaction",
        new LogField("read_only", readOnly ? "true" : "false"),
        new LogField("response_revision", response.Header.Revision),
        new LogField("number_of_response", response.Responses.Count));
}
