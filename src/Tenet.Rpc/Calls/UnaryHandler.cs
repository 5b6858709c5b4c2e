using System.Runtime.CompilerServices;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Calls;

/// <summary>Unary calls. If the request has arrived and the service answers at once, the whole call runs without a task of its own.</summary>
internal sealed class UnaryHandler<TRequest, TResponse>(UnaryMethod<TRequest, TResponse> method, MethodMetrics metrics) : CallHandler(metrics)
    where TRequest : class
    where TResponse : class
{
    private readonly Func<TRequest, CallContext, ValueTask<Answer<TResponse>>>? _cursorHandler = method.CursorHandler;

    public override bool Endless => method.Endless;

    public override bool IsQuick => method.IsQuick;

    public override ValueTask RunAsync(GrpcCall call)
    {
        ReadOutcome outcome = call.Take(method.RequestCodec, unary: true, out TRequest? request, out _, out _);
        return outcome == ReadOutcome.NeedsMore ? ReadThenAnswerAsync(call) : Answer(call, outcome, request);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask ReadThenAnswerAsync(GrpcCall call)
    {
        try
        {
            (ReadOutcome outcome, TRequest? request) = await call.ReadAsync(method.RequestCodec, unary: true, call.Deadline);
            await Answer(call, outcome, request);
        }
        catch (Exception failure)
        {
            call.Fail(call.Judge(failure));
        }
    }

    private ValueTask Answer(GrpcCall call, ReadOutcome outcome, TRequest? request)
    {
        if (outcome != ReadOutcome.Message)
        {
            call.Fail(outcome == ReadOutcome.End ? Refusals.NoMessage : call.ReadRefusal!);
            return ValueTask.CompletedTask;
        }

        long started = Metrics.Start();
        Metrics.Received.Increment();
        try
        {
            return _cursorHandler is null
                ? Finish(call, method.Handler(request!, call), static response => new Answer<TResponse>(response), started)
                : Finish(call, _cursorHandler(request!, call), static answer => answer, started);
        }
        catch (Exception failure)
        {
            Fail(call, failure, started);
            return ValueTask.CompletedTask;
        }
    }

    private ValueTask Finish<T>(GrpcCall call, ValueTask<T> answering, Func<T, Answer<TResponse>> answerOf, long started)
    {
        if (answering.IsFaulted)
        {
            // A refusal that is known already is not rethrown. That is many times cheaper, and floods of requests are refused on this path.
            Fail(call, answering.AsTask().Exception!.InnerException!, started);
            return ValueTask.CompletedTask;
        }

        if (answering.IsCompletedSuccessfully)
            return Respond(call, answerOf(answering.Result), started);
        call.KeepRequest();
        return AwaitAnswerAsync(call, answering, answerOf, started);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AwaitAnswerAsync<T>(GrpcCall call, ValueTask<T> answering, Func<T, Answer<TResponse>> answerOf, long started)
    {
        try
        {
            await Respond(call, answerOf(await answering), started);
        }
        catch (Exception failure)
        {
            Fail(call, failure, started);
        }
    }

    private async ValueTask SendAsync(GrpcCall call, AnswerCursor cursor, long started)
    {
        try
        {
            await call.SendAsync(cursor, call.Cancellation);
        }
        catch (Exception failure)
        {
            Fail(call, failure, started);
            return;
        }

        Metrics.Handled(StatusCode.Ok, started);
        Metrics.Sent.Increment();
        call.Succeed();
    }

    private ValueTask Respond(GrpcCall call, Answer<TResponse> answer, long started)
    {
        if (answer.Cursor is { } cursor)
            return SendAsync(call, cursor, started);
        int size = call.CheckSize(answer.Message!, method.ResponseCodec);
        // Counted before it is sent, so that the client finds it in the metrics.
        Metrics.Handled(StatusCode.Ok, started);
        Metrics.Sent.Increment();
        call.Respond(answer.Message!, method.ResponseCodec, size);
        return ValueTask.CompletedTask;
    }

    private void Fail(GrpcCall call, Exception failure, long started)
    {
        EtcdError error = call.Judge(failure);
        Metrics.Handled(error.Code, started);
        call.Fail(error);
    }
}
