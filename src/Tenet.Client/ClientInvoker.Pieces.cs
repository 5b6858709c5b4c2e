using Tenet.Client.Calls;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <content>Unary calls whose large responses are read piece by piece.</content>
public sealed partial class ClientInvoker : IPiecewiseInvoker
{
    bool IPiecewiseInvoker.ReadsInPieces => Keys.IsEmpty;

    async Task<(TResponse? Message, ResponseBody? Body)> IPiecewiseInvoker.BeginAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        Repetition? repetition = null;
        long startedAt = Time.Milliseconds();
        while (true)
        {
            string? token = await TokenAsync(method.Path, options, cancellation).ConfigureAwait(false);
            RoutedEndpoint endpoint = Pool.Next();
            try
            {
                (TResponse? Message, ResponseBody? Body) begun = await endpoint.Channel.BeginAsync(method, request, options, token, cancellation).ConfigureAwait(false);
                endpoint.Succeeded();
                return begun;
            }
            catch (CallException failure)
            {
                repetition ??= new Repetition(this, method.Path, options, startedAt);
                await repetition.AfterAsync(failure, endpoint, token, cancellation).ConfigureAwait(false);
            }
        }
    }
}
