using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;

namespace Tenet.Client.Space;

/// <summary>Makes the calls that Tenet adds to etcd's. In a mixed cluster, the answer does not depend on which endpoint has the turn.</summary>
/// <param name="invoker">The endpoints.</param>
/// <param name="bounded">The options of a short call.</param>
internal sealed class OwnCalls(ClientInvoker invoker, CallOptions bounded)
{
    /// <summary>The options of the calls themselves, if those may take longer.</summary>
    public CallOptions? WorkOptions { get; init; }

    /// <exception cref="UnsupportedException">No endpoint that answers has the call.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(Route<TRequest, TResponse> route, TRequest request, CancellationToken cancellation)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        try
        {
            return await invoker.UnaryAsync(ClientMethod.Of(route), request, WorkOptions ?? bounded, cancellation).ConfigureAwait(false);
        }
        catch (UnsupportedException) when (invoker.Pool.Count > 1)
        {
            foreach (string endpoint in invoker.Pool.Endpoints)
            {
                if (await TryAtAsync(endpoint, route, request, cancellation).ConfigureAwait(false) is (_, { } response))
                    return response;
            }

            throw;
        }
    }

    /// <returns>No response if the endpoint is down, or does not have the call. Nothing was changed then.</returns>
    public async Task<(bool Answers, TResponse? Response)> TryAtAsync<TRequest, TResponse>(
        string endpoint, Route<TRequest, TResponse> route, TRequest request, CancellationToken cancellation)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        ClientInvoker member = invoker.AtListed(endpoint);
        try
        {
            await member.UnaryAsync(ClusterMethods.MemberList, new(), bounded, cancellation).ConfigureAwait(false);
            return (true, await member.UnaryAsync(ClientMethod.Of(route), request, WorkOptions ?? bounded, cancellation).ConfigureAwait(false));
        }
        catch (CallException failure) when (failure is UnavailableException or UnsupportedException)
        {
            return (failure is UnsupportedException, null);
        }
    }
}
