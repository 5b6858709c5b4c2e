using Tenet.Client.Calls;
using Tenet.Client.Routing;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <content>The loop of attempts that every kind of call goes through.</content>
public sealed partial class ClientInvoker
{
    /// <summary>Makes attempts at ready endpoints until one succeeds. The exception has the type of its <see cref="FailureKinds">kind</see>.</summary>
    /// <param name="method">The method.</param>
    /// <param name="request">The request; null for a duplex call.</param>
    /// <param name="options">The options of the whole call.</param>
    /// <param name="make">Makes one attempt.</param>
    /// <param name="cancellation">The caller's cancellation.</param>
    internal async Task<TResult> RouteAsync<TRequest, TResponse, TResult>(
        ClientMethod<TRequest, TResponse> method,
        TRequest? request,
        CallOptions options,
        Func<ClientMethod<TRequest, TResponse>, TRequest, Attempt, Task<TResult>> make,
        CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        // The channel would refuse it too, but only after a login and a connection.
        if (Pool.InUse is [var only])
            only.Channel.RequireSecrecy(method.Path, options, Credentials.HasLogin);
        if (RequiresLeader(request, options) != options.RequiresLeader)
            options = options with { RequiresLeader = !options.RequiresLeader };
        RoutedCall call = new(this, method.Path, request, options, cancellation);
        (Epoch? epoch, long floor) = (null, 0);
        try
        {
            while (true)
            {
                Attempt attempt = await call.NextAsync().ConfigureAwait(false);
                WriteId? id = attempt.Options.WriteId;

                // A repeat gets the answer of the attempt that was executed. Its revision may be below those that were seen since.
                if (id is not { IsRepeat: true })
                {
                    epoch = Pool.History?.Current;
                    floor = epoch?.Revision ?? 0;
                }

                try
                {
                    TResult result = await make(id is null ? method : method with { Path = call.PathWithId! }, request!, attempt).ConfigureAwait(false);
                    if (epoch is not null)
                        await Pool.History!.CheckAsync(attempt.Endpoint, request, result, (epoch, floor)).WaitAsync(cancellation).ConfigureAwait(false);

                    // A duplex call is open before the server has answered.
                    if (request is not null)
                        attempt.Endpoint.Succeeded();
                    return result;
                }
                catch (CallException failure)
                {
                    if (epoch is not null)
                        await Pool.History!.CheckRefusalAsync(attempt.Endpoint, request, failure).WaitAsync(cancellation).ConfigureAwait(false);
                    await call.AfterAsync(attempt, failure).ConfigureAwait(false);
                }
            }
        }
        catch (CallException failure)
        {
            throw call.Conclude(failure);
        }
    }

    private bool RequiresLeader(object? request, CallOptions options)
    {
        // A proxy follows no history, and passes on only what its callers ask for.
        if (Pool.History is null || options.Metadata.Count > 0 || !RequestKinds.IsLinearizable(request))
            return false;

        // With one endpoint a read has nowhere else to go, and the header would keep a leasing proxy from using its cache.
        return Pool.Count > 1 || (options.RequiresLeader && request is not RangeRequest);
    }

    /// <summary>Where and how one attempt is made.</summary>
    internal readonly record struct Attempt(RoutedEndpoint Endpoint, CallOptions Options, string? Token, CancellationToken Cancellation)
    {
        public Channel Channel => Endpoint.Channel;
    }
}
