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
        Repetition? repetition = null;
        OnceWrite? write = OnceWrite.Of(Pool, method.Path, request);
        (Epoch? epoch, long floor) = (null, 0);
        long startedAt = Time.Milliseconds();
        try
        {
            while (true)
            {
                ThrowIfDisposed();
                ValueTask<string?> login = TokenAsync(method.Path, repetition?.Remaining() ?? options, cancellation);
                if (!login.IsCompleted)
                    repetition ??= new(this, method.Path, request, write, options, startedAt);
                string? token = await login.ConfigureAwait(false);
                RoutedEndpoint? endpoint = repetition is null ? Pool.TryNext(startedAt) : null;
                if (endpoint is null)
                {
                    repetition ??= new(this, method.Path, request, write, options, startedAt);
                    endpoint = await repetition.WaitForEndpointAsync(cancellation).ConfigureAwait(false);

                    // A probe may have dropped the token meanwhile.
                    if (token is not null && !Credentials.TryGet(out token))
                        continue;
                }

                if (write?.TryPrepare(endpoint, options, token) == false)
                {
                    repetition ??= new(this, method.Path, request, write, options, startedAt);
                    if (await write.PrepareAsync(endpoint, repetition.Remaining(), token, cancellation).ConfigureAwait(false) is { } obstacle)
                    {
                        await repetition.AfterAsync(obstacle, endpoint, token, cancellation).ConfigureAwait(false);
                        continue;
                    }
                }

                CallOptions remaining = repetition?.Remaining() ?? options;
                ClientMethod<TRequest, TResponse> sent = method;
                if (write?.Id is { } id)
                    (sent, remaining) = (method with { Path = write.Path }, remaining with { WriteId = id });

                // A repeat gets the answer of the attempt that was executed. Its revision may be below those that were seen since.
                if (write is not { IsOpen: true })
                {
                    epoch = Pool.History?.Current;
                    floor = epoch?.Revision ?? 0;
                }

                try
                {
                    TResult result = await make(sent, request!, new Attempt(endpoint, remaining, token, cancellation)).ConfigureAwait(false);
                    if (epoch is not null)
                        await Pool.History!.CheckAsync(endpoint, request, result, (epoch, floor)).WaitAsync(cancellation).ConfigureAwait(false);

                    // A duplex call is open before the server has answered.
                    if (request is not null)
                        endpoint.Succeeded();
                    return result;
                }
                catch (CallException failure)
                {
                    if (epoch is not null)
                        await Pool.History!.CheckRefusalAsync(endpoint, request, failure).WaitAsync(cancellation).ConfigureAwait(false);
                    repetition ??= new(this, method.Path, request, write, options, startedAt);
                    await repetition.AfterAsync(failure, endpoint, token, cancellation).ConfigureAwait(false);
                }
            }
        }
        catch (CallException failure)
        {
            throw FailureKinds.Typed(write?.Conclude(failure) ?? failure, method.Path, repetition is { MayHaveWritten: true }).Explained(Caller, request);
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
