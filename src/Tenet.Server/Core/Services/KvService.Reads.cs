using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Services;

/// <content>Ranges, transactions that only read, and the reads that the responses of writes still lack.</content>
public sealed partial class KvService
{
    private const string Agreement = "agreement among raft nodes before linearized reading";
    private const string Ranged = "range keys from in-memory index tree";

    /// <summary>Reads keys at one revision. The caller must dispose the result; writing it through its codec does that.</summary>
    public async ValueTask<RangeResult> Range(RangeRequest request, CallContext context) => await (await AnswerAsync(request, context)).WholeAsync(context);

    /// <summary>Reads keys at one revision, in pieces of bounded size.</summary>
    public async Task RangeStream(RangeRequest request, IResponseWriter<RangeResult> responses, CallContext context)
    {
        context.Account.Key = request.Key;
        Admission.CheckStream(request).ThrowIfRefused();
        if (!request.Serializable)
            await _requests.Reads.WaitAsync(context.Cancellation);

        AuthIdentity who = await AllowAsync(request, context);
        RangeChunks chunks = _data.Executor.OpenChunks(request, _member.Options.MaxRequestBytes);
        Func<Outcome<RangeResult>> next = chunks.Next;
        for (long expected = _data.Store.Limits.SmallBytes; !chunks.IsFinished;)
        {
            await context.Account.ReserveAsync(expected, context.Cancellation);
            RangeResult chunk = (await _requests.LongReads.RunAsync(next, context.Account, context.Cancellation, context.OnlySendsAnswer)).OrThrow();
            context.Account.Charge(-expected);
            // A chunk has up to twice as many keys as the one before.
            expected = 2L * chunk.EncodedLength;
            context.Account.Revision = chunk.Revision;
            if (chunks.IsFinished)
                chunk.Header = _requests.Headers.Fill(chunk.Header ?? new ResponseHeader { Revision = chunk.Revision });
            await responses.WriteAsync(chunk, context.Cancellation);
        }

        // The gate ends a stream that loses its right. A direct caller of this method has not passed the gate.
        if (!who.IsLasting)
            _requests.Access.RequireUnchanged(who);
    }

    internal async ValueTask<Answer<RangeResult>> AnswerAsync(RangeRequest request, CallContext context)
    {
        Admission.Check(request).ThrowIfRefused();
        RequestTrace trace = new(_member.Clock);
        bool success = false;
        try
        {
            if (!request.Serializable)
            {
                using TraceSpan? agreeing = RequestSpans.Begin("read index");
                await _requests.Reads.WaitAsync(context.Cancellation);
            }

            trace.Step(Agreement);
            FoundRange found;
            using (RequestSpans.Begin("range"))
            {
                AuthIdentity who = _requests.Access.IsOn ? await AllowAsync(request, context) : default;
                found = TryReadKey(request, context, who) ?? await ReadRangeAsync(request, context, who);
            }

            trace.Step(Ranged);
            success = true;
            context.Account.Revision = found.Revision;
            if (trace.IsSlow)
                LogSlowRange(in trace, request, found);
            return found.Answer;
        }
        finally
        {
            _member.Metrics.ObserveRequest("Range", success, trace.Elapsed);
        }
    }

    /// <exception cref="RefusalException">The caller may not read that.</exception>
    private async ValueTask<AuthIdentity> AllowAsync(RangeRequest request, CallContext context)
    {
        AuthIdentity who = await _requests.Access.IdentifyAsync(context);
        return _requests.Access.For(who).Check(request) is { } refusal ? throw _requests.Access.Refuse(who, request.Key.Span, refusal) : who;
    }

    /// <summary>Reads one small key at once; null for any other request.</summary>
    private FoundRange? TryReadKey(RangeRequest request, CallContext context, AuthIdentity who)
    {
        long startedAt = _member.Clock.GetTimestamp();
        if (_data.Executor.Ranges.TryReadKey(request, _data.Store.Limits.SmallBytes) is not { } outcome)
            return null;
        long endedAt = _member.Clock.GetTimestamp();
        context.Account.AddWork(endedAt - startedAt);
        ObserveRange(!outcome.IsRefused, _member.Clock.GetElapsedTime(startedAt, endedAt));
        RangeResult result = outcome.OrThrow();
        _requests.Access.RequireUnchanged(who);
        result.Header = _requests.Headers.Fill(result.Header);
        return new FoundRange(new(result), result.KvCount, result.Revision);
    }

    private async ValueTask<FoundRange> ReadRangeAsync(RangeRequest request, CallContext context, AuthIdentity who)
    {
        long startedAt = _member.Clock.GetTimestamp();
        Outcome<PendingAnswer> opened = _data.Executor.Ranges.Open(request);
        if (opened.IsRefused)
            ObserveRange(success: false, _member.Clock.GetElapsedTime(startedAt));
        PendingAnswer answer = opened.OrThrow();
        ResponseHeader header = ((RangeResponse)answer.Response).Header = _requests.Headers.Fill(((RangeResponse)answer.Response).Header);
        AnswerCursor? cursor = await ReadAsync(answer, context, who);
        ObserveRange(success: true, _member.Clock.GetElapsedTime(startedAt));
        if (cursor is not null)
            return new FoundRange(new(null, cursor), answer.RecordCount, header.Revision);
        using (answer)
            return new FoundRange(new(answer.ToRangeResult()), answer.RecordCount, header.Revision);
    }

    private async ValueTask<Answer<TxnResponse>> ReadOnlyTxnAsync(TxnRequest request, CallContext context)
    {
        context.Account.IsRepeatable = true;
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
            using TxnExecution execution = _data.Executor.BeginRead(request);
            // The state is pinned, so a later change of permissions is later than this read.
            _requests.Access.RequireUnchanged(who);
            execution.Reader = context.Account;
            await _requests.Stepped.RunAsync(execution.Decide(), context);
            TxnResponse response = execution.Execute(WantedReads.All, out PendingAnswer? rest).OrThrow();
            response.Header = _requests.Headers.Fill(response.Header);
            context.Account.Revision = response.Header.Revision;
            Answer<TxnResponse> answer = rest is null ? new(response) : await CompleteAsync(response, rest, context);
            trace.Step(Ranged);
            success = true;
            if (trace.IsSlow)
                LogSlowTransaction(in trace, readOnly: true, response);
            return answer;
        }
        finally
        {
            _member.Metrics.ObserveRequest("ReadonlyTxn", success, trace.Elapsed);
        }
    }

    /// <summary>Reads the records that the response of an applied entry lacks. A failure says what the entry has done, also to a caller without a transport.</summary>
    private async ValueTask<Answer<T>> CompleteWriteAsync<T>(T response, PendingAnswer rest, CallContext context)
        where T : class
    {
        try
        {
            return await CompleteAsync(response, rest, context);
        }
        catch (Exception failure) when (failure is CorruptionException or RefusalException)
        {
            RefusalException cause = failure as RefusalException ?? _requests.Stepped.Report((CorruptionException)failure);
            throw cause.Error.After(context.Account.Effect).ToException();
        }
    }

    /// <summary>Gives the response of a write that was applied earlier, from the history of its keys.</summary>
    /// <exception cref="RefusalException">That history is compacted, or the caller may not read it any more.</exception>
    internal async ValueTask<Answer<T>> ReplayAsync<T>(RequestOp write, WriteOutcome outcome, CallContext context)
        where T : class, IMessage
    {
        AuthIdentity who = await _requests.Access.IdentifyAsync(context);
        _requests.Access.For(who).Check(new TxnRequest { Success = { write } }).ThrowIfRefused();
        using WriteReplay replay = new(_data.Store, write, outcome.RevisionBefore, outcome.Succeeded, context.Account);
        await _requests.Stepped.RunAsync(replay.Run(), context);
        _requests.Headers.Fill(replay.Header);
        var response = (T)replay.Response;
        context.Account.AddWritten(response);
        return replay.TakeRest() is { } rest ? await CompleteAsync(response, rest, context) : new(response);
    }

    /// <summary>Reads the records that a response lacks.</summary>
    private async ValueTask<Answer<T>> CompleteAsync<T>(T response, PendingAnswer rest, CallContext context)
        where T : class
    {
        if (await ReadAsync(rest, context, who: default) is { } cursor)
            return new(null, cursor);
        using (rest)
            rest.Fill();
        return new(response);
    }

    /// <returns>The cursor of a large answer, which owns it; null if its records are in memory. After a failure the answer is disposed.</returns>
    private async ValueTask<AnswerCursor?> ReadAsync(PendingAnswer answer, CallContext context, AuthIdentity who)
    {
        try
        {
            // The state is pinned, so a later change of permissions is later than this read.
            _requests.Access.RequireUnchanged(who);
            await _requests.Stepped.RunAsync(answer.Measure(context.Account), context);
            return answer.IsSmall ? null : _requests.Stepped.CursorOf(answer, context.Account);
        }
        catch
        {
            answer.Dispose();
            throw;
        }
    }

    private void ObserveRange(bool success, TimeSpan took) =>
        _member.Metrics.RangeDuration.With(success ? "true" : "false").Observe(took.TotalSeconds);

    private void LogSlowRange(in RequestTrace trace, RangeRequest request, FoundRange found) => trace.Log(
        _member.Log,
        "range",
        new LogField("range_begin", RequestText.Key(request.Key)),
        new LogField("range_end", RequestText.Key(request.RangeEnd)),
        new LogField("response_count", found.Count),
        new LogField("response_revision", found.Revision));

    private readonly record struct FoundRange(Answer<RangeResult> Answer, long Count, long Revision);
}
