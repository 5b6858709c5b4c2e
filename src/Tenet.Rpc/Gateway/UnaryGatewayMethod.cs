using Google.Protobuf.Reflection;
using Tenet.Json;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>One request, one answer.</summary>
internal sealed class UnaryGatewayMethod<TRequest, TResponse>(
    MethodDescriptor descriptor, UnaryMethod<TRequest, TResponse> method, MethodMetrics metrics) : GatewayMethod(descriptor)
    where TRequest : class
    where TResponse : class
{
    protected override async Task RunAsync(GatewayExchange exchange)
    {
        using GatewayCall call = exchange.Open(Path, method.Endless);
        TRequest? request = await ReadOnlyRequestAsync(exchange, call, method.RequestCodec);
        if (request is null)
            return;
        if (await IsOverAsync(exchange, call))
            return;

        long started = metrics.Start();
        metrics.Received.Increment();
        using JsonOutput body = new();
        try
        {
            Answer<TResponse> answer = await CallAsync(request, call);
            if (answer.Cursor is { } cursor)
                await WriteAsync(exchange, body, cursor, isLine: false, call.Cancellation);
            else
                Write(exchange, body, answer.Message!, method.ResponseCodec, html: false);
        }
        catch (Exception failure)
        {
            EtcdError error = exchange.Judge(failure, call);
            metrics.Handled(error.Code, started);
            // Release the buffer first: the call may have failed for lack of memory.
            body.Dispose();
            if (exchange.Reply.IsInMessage)
                exchange.Account.Abort();
            else
                await exchange.Reply.RefuseAsync(error);
            return;
        }

        metrics.Handled(StatusCode.Ok, started);
        metrics.Sent.Increment();
        await exchange.Account.WhileSendingAsync(body.Length, exchange.Reply.AnswerAsync(body));
    }

    private async ValueTask<Answer<TResponse>> CallAsync(TRequest request, GatewayCall call)
    {
        Task<Answer<TResponse>> answering = method.AnswerAsync(request, call).AsTask();
        try
        {
            // After its deadline the caller gets an answer, even if the handler does not stop.
            return await (call.HasDeadline ? answering.WaitAsync(call.Cancellation) : answering);
        }
        catch (OperationCanceledException)
        {
            _ = answering.ContinueWith(static late => late.Result.Cursor?.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            throw;
        }
    }
}
