using Tenet.Client.Calls;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Proxy.Calls;

/// <summary>The etcd servers behind the proxy. Their errors are returned to the caller with the same code and text.</summary>
/// <param name="invoker">Calls them.</param>
/// <param name="hasNamedCertificate">True if the servers would take the name in the invoker's certificate for a user.</param>
internal sealed partial class Upstream(ICallInvoker invoker, bool hasNamedCertificate = false)
{
    /// <summary>JSON gateways send this. etcd and Tenet ignore the name in the certificate of a call that has it.</summary>
    private static readonly KeyValuePair<string, string> GatewayMark = new("grpcgateway-accept", "*/*");

    public async ValueTask<TResponse> CallAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, Caller caller, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            return await invoker.UnaryAsync(method, request, OptionsOf(caller), cancellation);
        }
        catch (CallException failure)
        {
            throw Refusal(failure, cancellation);
        }
    }

    public async Task StreamAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, IResponseWriter<TResponse> output, Caller caller, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            await foreach (TResponse response in invoker.ServerStreamAsync(method, request, OptionsOf(caller), cancellation).WithCancellation(cancellation))
                await output.WriteAsync(response, cancellation);
        }
        catch (CallException failure)
        {
            throw Refusal(failure, cancellation);
        }
    }

    /// <summary>Opens a stream. Its failures are <see cref="CallException"/>s.</summary>
    public IDuplexCall<TRequest, TResponse> Open<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Caller caller, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => invoker.Duplex(method, OptionsOf(caller), cancellation);

    /// <summary>Opens a stream that fails before it receives a larger response than given.</summary>
    public IDuplexCall<TRequest, TResponse> Open<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Caller caller, int bytesMax, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => invoker.Duplex(method, OptionsOf(caller) with { ReceiveBytesMax = bytesMax }, cancellation);

    /// <summary>
    /// Gets the exception for the caller of a failed call: a cancellation if the caller has left, otherwise the server's error.
    /// </summary>
    public static Exception Refusal(CallException failure, CancellationToken cancellation) => cancellation.IsCancellationRequested
        ? new OperationCanceledException(failure.Message, failure, cancellation)
        : failure.Code == StatusCode.DeadlineExceeded ? EtcdErrors.ContextDeadlineExceeded.ToException()
        : ProxyErrors.Forwarded(failure.Code, failure.Message).ToException();

    /// <summary>Every call must get its options here, or a caller without a token would be the certificate's user.</summary>
    private CallOptions OptionsOf(Caller caller)
    {
        CallOptions options = caller.Options();
        return hasNamedCertificate ? options with { Metadata = [.. options.Metadata ?? [], GatewayMark] } : options;
    }
}
