using System.Diagnostics;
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
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Services;

/// <summary>etcdserverpb.KV (docs/spec/api.md, 2.2). Refusals leave as <see cref="RefusalException"/>.</summary>
public sealed class KvService
{
    private const string Agreement = "agreement among raft nodes before linearized reading";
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

    /// <summary>Reads keys at one revision. The caller must dispose the result; writing it through its codec does that.</summary>
    public async ValueTask<RangeResult> Range(RangeRequest request, CallContext context)
    {
        Admission.Check(request).ThrowIfRefused();
        RequestTrace trace = new(_member.Clock);
        bool success = false;
        try
        {
            if (!request.Serializable)
            {
                using Activity? agreeing = RequestSpans.Begin("read index");
                await _requests.Reads.WaitAsync(context.Cancellation);
            }

            trace.Step(Agreement);
            RangeResult result;
            using (RequestSpans.Begin("range"))
                result = _requests.Access.IsOn ? await ReadAllowedAsync(request, context) : await ReadAsync(request, context);
            trace.Step("range keys from in-memory index tree");
            success = true;
            if (trace.IsSlow)
                LogSlowRange(in trace, request, result);
            return result;
        }
        finally
        {
            _member.Metrics.ObserveRequest("Range", success, trace.Elapsed);
        }
    }

    /// <summary>Reads keys at one revision, in pieces of bounded size.</summary>
    public async Task RangeStream(RangeRequest request, IResponseWriter<RangeResult> responses, CallContext context)
    {
        Admission.CheckStream(request).ThrowIfRefused();
        if (!request.Serializable)
            await _requests.Reads.WaitAsync(context.Cancellation);

        AuthIdentity who = await AllowAsync(request, context);
        RangeChunks chunks = _data.Executor.OpenChunks(request, _member.Options.MaxRequestBytes);
        while (!chunks.IsFinished)
        {
            RangeResult chunk = chunks.Next().OrThrow();
            if (chunks.IsFinished)
                chunk.Header = _requests.Headers.Fill(chunk.Header ?? new ResponseHeader { Revision = chunk.Revision });
            await responses.WriteAsync(chunk, context.Cancellation);
        }

        _requests.Access.RequireUnchanged(who);
    }

    /// <summary>Writes one key.</summary>
    public async ValueTask<PutResponse> Put(PutRequest request, CallContext context)
    {
        (await _requests.Admission.CheckAsync(request)).ThrowIfRefused();
        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { Put = request }, context);
        PutResponse response = Unwrap<PutResponse>("Put", pending, await pending.Task);
        response.Header = _requests.Headers.Fill(response.Header);
        TimeSpan took = _member.Clock.GetElapsedTime(pending.StartedAt);
        _member.Metrics.ObserveRequest("Put", true, took);
        if (RequestTrace.IsLong(took))
        {
            Traced(pending, "store kv pair into bolt db").Log(
                _member.Log,
                "put",
                new LogField("key", request.Key.ToStringUtf8()),
                new LogField("req_size", request.CalculateSize()),
                new LogField("response_revision", response.Header.Revision));
        }

        return response;
    }

    /// <summary>Deletes keys.</summary>
    public async ValueTask<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, CallContext context)
    {
        Admission.Check(request).ThrowIfRefused();
        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { DeleteRange = request }, context);
        DeleteRangeResponse response = Unwrap<DeleteRangeResponse>("DeleteRange", pending, await pending.Task);
        response.Header = _requests.Headers.Fill(response.Header);
        RequestTrace trace = Traced(pending, "delete keys from bolt db");
        _member.Metrics.ObserveRequest("DeleteRange", true, trace.Elapsed);
        if (trace.IsSlow)
        {
            trace.Log(
                _member.Log,
                "delete_range",
                new LogField("key", request.Key.ToStringUtf8()),
                new LogField("range_end", request.RangeEnd.ToStringUtf8()),
                new LogField("deleted", response.Deleted),
                new LogField("response_revision", response.Header.Revision));
        }

        return response;
    }

    /// <summary>Compares, then does one list of operations or the other, all at one revision.</summary>
    public async ValueTask<TxnResponse> Txn(TxnRequest request, CallContext context)
    {
        (await _requests.Admission.CheckAsync(request)).ThrowIfRefused();
        if (KvValidation.IsReadOnly(request))
            return await ReadOnlyTxn(request, context);
        if (KvValidation.AsksForRevision(request))
            await RequireRevisionsAsync(request, context);

        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { Txn = request }, context);
        TxnResponse response = Unwrap<TxnResponse>("Txn", pending, await pending.Task);
        response.Header = _requests.Headers.Fill(response.Header);
        RequestTrace trace = Traced(pending, "apply the chosen operations");
        _member.Metrics.ObserveRequest("Txn", true, trace.Elapsed);
        if (trace.IsSlow)
            LogSlowTransaction(in trace, readOnly: false, response);
        return response;
    }

    /// <summary>Drops history below a revision; with <c>physical</c>, completes after it is gone from the disk.</summary>
    public async ValueTask<CompactionResponse> Compact(CompactionRequest request, CallContext context)
    {
        await _requests.Access.RequireRootAsync(context);
        PendingRequest pending = await _requests.SubmitAsync(new InternalRaftRequest { Compaction = request }, context);
        CompactionResponse response = Unwrap<CompactionResponse>("Compaction", pending, await pending.Task);
        RequestTrace trace = Traced(pending, "check and update compact revision");
        if (request.Physical)
        {
            // Committed, so that the compaction does not start again after a crash.
            await _requests.WaitAsync(_compaction.WhenFinished(request.Revision), context);
            await _requests.WaitAsync(_requests.Commits.CommitAsync(), context);
            trace.Step("physically apply compaction");
        }

        response.Header = _requests.Headers.Fill(new ResponseHeader());
        _member.Metrics.ObserveRequest("Compaction", true, trace.Elapsed);
        if (trace.IsSlow)
            trace.Log(_member.Log, "compact", new LogField("revision", request.Revision), new LogField("response_revision", response.Header.Revision));
        return response;
    }

    /// <exception cref="RefusalException">The caller may not read that.</exception>
    private async ValueTask<AuthIdentity> AllowAsync(RangeRequest request, CallContext context)
    {
        AuthIdentity who = await _requests.Access.IdentifyAsync(context);
        return _requests.Access.For(who).Check(request) is { } refusal ? throw _requests.Access.Refuse(who, request.Key.Span, refusal) : who;
    }

    private async ValueTask<RangeResult> ReadAllowedAsync(RangeRequest request, CallContext context)
    {
        AuthIdentity who = await AllowAsync(request, context);
        RangeResult result = await ReadAsync(request, context);
        try
        {
            _requests.Access.RequireUnchanged(who);
            return result;
        }
        catch
        {
            result.Dispose();
            throw;
        }
    }

    private ValueTask<RangeResult> ReadAsync(RangeRequest request, CallContext context)
    {
        long keys = _data.Store.KeysToVisit(request);
        return keys < LongReads.KeysMin ? new(Read(request)) : ReadLongAsync(keys, request, context);
    }

    private ValueTask<RangeResult> ReadLongAsync(long keys, RangeRequest request, CallContext context) =>
        _requests.LongReads.RunAsync(keys, () => Read(request), context.Cancellation, context.OnlySendsAnswer);

    private ValueTask<Outcome<TxnResponse>> ReadAsync(TxnRequest request, CallContext context) =>
        _requests.LongReads.RunAsync(_data.Store.KeysToVisit(request), () => _data.Executor.Execute(request), context.Cancellation, context.OnlySendsAnswer);

    private RangeResult Read(RangeRequest request)
    {
        long startedAt = _member.Clock.GetTimestamp();
        Outcome<RangeResult> outcome = _data.Executor.Range(request);
        _member.Metrics.Ranges.Increment();
        _member.Metrics.RangeDuration.With(outcome.IsRefused ? "false" : "true").Observe(_member.Clock.GetElapsedTime(startedAt).TotalSeconds);
        if (outcome.IsRefused)
            throw outcome.Error.ToException();
        outcome.Response.Header = _requests.Headers.Fill(new ResponseHeader { Revision = outcome.Response.Revision });
        return outcome.Response;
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
        if (await _requests.LongReads.RunAsync(_data.Store.KeysToVisit(request), () => _data.Executor.CheckRevisions(request), context.Cancellation) is { } refusal)
            throw refusal.ToException();
    }

    private async ValueTask<TxnResponse> ReadOnlyTxn(TxnRequest request, CallContext context)
    {
        RequestTrace trace = new(_member.Clock);
        bool success = false;
        try
        {
            if (!KvValidation.IsSerializable(request))
                await _requests.Reads.WaitAsync(context.Cancellation);
            trace.Step(Agreement);
            AuthIdentity who = await _requests.Access.IdentifyAsync(context);
            if (_requests.Access.For(who).Check(request) is { } denied)
                throw _requests.Access.Refuse(who, AuthLines.FirstKey(request).Span, denied);
            Outcome<TxnResponse> outcome = await ReadAsync(request, context);
            _requests.Access.RequireUnchanged(who);
            if (outcome.IsRefused)
                throw outcome.Error.ToException();
            trace.Step("range keys from in-memory index tree");
            outcome.Response.Header = _requests.Headers.Fill(outcome.Response.Header);
            success = true;
            if (trace.IsSlow)
                LogSlowTransaction(in trace, readOnly: true, outcome.Response);
            return outcome.Response;
        }
        finally
        {
            _member.Metrics.ObserveRequest("ReadonlyTxn", success, trace.Elapsed);
        }
    }

    private T Unwrap<T>(string kind, PendingRequest pending, ApplyOutcome result)
        where T : class, IMessage
    {
        if (result.Error is not { } refusal)
            return (T)result.Response!;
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

    private void LogSlowRange(in RequestTrace trace, RangeRequest request, RangeResult result) => trace.Log(
        _member.Log,
        "range",
        new LogField("range_begin", request.Key.ToStringUtf8()),
        new LogField("range_end", request.RangeEnd.ToStringUtf8()),
        new LogField("response_count", result.KvCount),
        new LogField("response_revision", result.Revision));

    private void LogSlowTransaction(in RequestTrace trace, bool readOnly, TxnResponse response) => trace.Log(
        _member.Log,
        "transaction",
        new LogField("read_only", readOnly ? "true" : "false"),
        new LogField("response_revision", response.Header.Revision),
        new LogField("number_of_response", response.Responses.Count));
}
