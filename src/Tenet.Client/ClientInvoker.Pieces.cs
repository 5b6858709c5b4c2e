using Tenet.Client.Calls;

namespace Tenet.Client;

/// <content>Unary calls whose large responses are read piece by piece.</content>
public sealed partial class ClientInvoker : IPiecewiseInvoker
{
    bool IPiecewiseInvoker.ReadsInPieces => Keys.IsEmpty;

    Task<(TResponse? Message, ResponseBody? Body)> IPiecewiseInvoker.BeginAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => RouteAsync(method, request, options, static (method, request, attempt) => attempt.Channel.BeginAsync(method, request, attempt.Options, attempt.Token, attempt.Cancellation), cancellation);
}
