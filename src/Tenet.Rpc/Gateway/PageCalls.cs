using System.Buffers;
using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>
/// Lets a page call the method table for its caller. Each call has the headers, the connection and an account of its own, as if the caller had sent it
/// to the gateway. All calls must end before the page's request does.
/// </summary>
internal sealed class PageCalls(IFeatureCollection features, CallServices services)
{
    private readonly IPEndPoint? _caller = JsonGateway.CallerOf(features);
    private readonly IHttpRequestFeature _request = features.GetRequiredFeature<IHttpRequestFeature>();

    /// <summary>Fires when the server begins to stop.</summary>
    public CancellationToken Stopping => services.Stopping;

    /// <summary>Makes a call that has one request.</summary>
    /// <param name="path">The method.</param>
    /// <param name="request">The encoded request.</param>
    /// <param name="responseBytesMax">The largest response of a unary call.</param>
    /// <param name="take">Gets each encoded response.</param>
    /// <param name="cancellation">Ends the call.</param>
    /// <returns>The error that the call has ended with; null for none.</returns>
    public async Task<EtcdError?> CallAsync(string path, byte[] request, int responseBytesMax, Func<ReadOnlyMemory<byte>, ValueTask> take, CancellationToken cancellation)
    {
        if (services.Handlers.MethodOf(path) is not { } method || !services.Handlers.TryGet(path, out CallHandler? handler))
            throw new NotSupportedException($"{path} is not in the method table");
        if (request.Length > services.Limits.ReceiveBytesMax)
            return EtcdErrors.RequestTooLarge;
        GatewayMetadata metadata;
        try
        {
            metadata = GatewayMetadata.Of(_request.Headers, _caller?.Address);
        }
        catch (RefusalException refusal)
        {
            return refusal.Error;
        }

        using GatewayAccount account = new(features);
        using GatewayCall call = new(path, _caller?.ToString() ?? "@", metadata, account, method.Endless, cancellation, services.Stopping);
        call.Account.Method = path;
        call.Account.AddReceived(request.Length);
        long started = handler.Metrics.Start();
        try
        {
            await method.Accept(new Run(call, new(request), responseBytesMax, take));
        }
        catch (Exception failure)
        {
            call.Failure = GatewayExchange.WhatOf(failure, call, services.Log);
        }

        handler.Metrics.Handled(call.Failure?.Code ?? StatusCode.Ok, started);
        return call.Failure;
    }

    private sealed class Run(GatewayCall call, ReadOnlySequence<byte> request, int bytesMax, Func<ReadOnlyMemory<byte>, ValueTask> take) : IMethodVisitor<Task>
    {
        public async Task VisitUnary<TRequest, TResponse>(UnaryMethod<TRequest, TResponse> method)
            where TRequest : class
            where TResponse : class
        {
            Answer<TResponse> answer = await method.AnswerAsync(method.RequestCodec.Read(request), call);
            using AnswerCursor? cursor = answer.Cursor;
            if (cursor?.Length > bytesMax)
                throw new CallRefusedException(Refusals.ResponseTooLarge(cursor.Length, bytesMax));
            await (cursor is null ? PassAsync(answer.Message!, method.ResponseCodec) : PassAsync(await cursor.DrainAsync(call.Cancellation)));
        }

        public Task VisitServerStream<TRequest, TResponse>(ServerStreamMethod<TRequest, TResponse> method)
            where TRequest : class
            where TResponse : class
        {
            call.Account.IsEndless = true;
            return method.Handler(method.RequestCodec.Read(request), new Writer<TResponse>(this, method.ResponseCodec), call);
        }

        public Task VisitDuplex<TRequest, TResponse>(DuplexMethod<TRequest, TResponse> method)
            where TRequest : class => throw new NotSupportedException($"{method.Path} takes a stream of requests");

        public ValueTask PassAsync<T>(T message, IMessageCodec<T> codec)
        {
            byte[] bytes = new byte[codec.SizeOf(message)];
            codec.Write(message, bytes);
            return PassAsync(bytes);
        }

        private ValueTask PassAsync(ReadOnlyMemory<byte> bytes)
        {
            call.Account.AddSent(bytes.Length);
            return take(bytes);
        }
    }

    private sealed class Writer<T>(Run run, IMessageCodec<T> codec) : IResponseWriter<T>
    {
        public ValueTask WriteAsync(T message, CancellationToken cancellation, bool moreFollows = false) =>
            cancellation.IsCancellationRequested ? ValueTask.FromCanceled(cancellation) : run.PassAsync(message, codec);
    }
}
