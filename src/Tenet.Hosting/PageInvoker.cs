using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Gateway;

namespace Tenet.Hosting;

/// <summary>The calls of a page's user as a client's code makes them, with a client's exceptions. Nothing is repeated.</summary>
internal sealed class PageInvoker(PageCalls calls) : ICallInvoker
{
    public async Task<TResponse> UnaryAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
    {
        ReadOnlyMemory<byte> response = default;
        await CallAsync(method, request, options, Keep, cancellation);
        return method.ResponseCodec.Read(new(response));

        ValueTask Keep(ReadOnlyMemory<byte> bytes)
        {
            response = bytes;
            return ValueTask.CompletedTask;
        }
    }

    public async IAsyncEnumerable<TResponse> ServerStreamAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, [EnumeratorCancellation] CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
    {
        using CancellationTokenSource left = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Channel<ReadOnlyMemory<byte>> responses = System.Threading.Channels.Channel.CreateBounded<ReadOnlyMemory<byte>>(1);
        Task call = CallAsync(method, request, options, bytes => responses.Writer.WriteAsync(bytes, left.Token), left.Token);
        _ = call.ContinueWith(_ => responses.Writer.Complete(), TaskScheduler.Default);
        try
        {
            await foreach (ReadOnlyMemory<byte> bytes in responses.Reader.ReadAllAsync(cancellation))
                yield return method.ResponseCodec.Read(new(bytes));
            await call;
        }
        finally
        {
            await left.CancelAsync();
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Only servers without a list of changes need a watch, and this member has one.</summary>
    public IDuplexCall<TRequest, TResponse> Duplex<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class => throw new CallException(StatusCode.Unimplemented, $"the console cannot call {method.Path}");

    private async Task CallAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, Func<ReadOnlyMemory<byte>, ValueTask> take, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        cancellation.ThrowIfCancellationRequested();
        using CancellationTokenSource deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(options.Timeout ?? Timeout.InfiniteTimeSpan);
        byte[] bytes = new byte[method.RequestCodec.SizeOf(request)];
        method.RequestCodec.Write(request, bytes);
        EtcdError? error = await calls.CallAsync(method.Path, bytes, options.ReceiveBytesMax, take, deadline.Token);

        // The answer may come on one of the member's own threads, which must not run the caller's work.
        await Task.Yield();
        if (error is null)
            return;
        cancellation.ThrowIfCancellationRequested();
        CallException failure = deadline.IsCancellationRequested ? new(StatusCode.DeadlineExceeded, EtcdErrors.ContextDeadlineExceeded.Message) : new(error.Code, error.Message);
        throw FailureKinds.Typed(failure, method.Path, mayHaveWritten: method.Path == KvMethods.Txn.Path && FailureKinds.MayHaveRun(failure));
    }
}
