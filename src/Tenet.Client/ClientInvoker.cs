using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Observability;
using Tenet.Client.Prefixes;
using Tenet.Client.Routing;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>
/// Makes calls to a cluster with the credentials of one user, at any endpoint that is ready. A request that was not sent is tried at
/// another endpoint until its deadline. A request that may have been executed is repeated only if it is a read, or a write whose ID lets
/// Tenet apply it once. Without a deadline, a call waits until an endpoint can be reached.
/// </summary>
public sealed partial class ClientInvoker : ICallInvoker, IAsyncDisposable
{
    private readonly Func<AuthenticateRequest, CancellationToken, Task<AuthenticateResponse>> _authenticate;
    private readonly Action<FailedAttempt>? _attemptFailed;
    private readonly ChannelOptions _channels;
    private readonly ILogger _log;
    private readonly EndpointProbes _probes;
    private readonly ClientInvoker? _parent;
    private readonly ConcurrentDictionary<(string Endpoint, bool KeepsLoginsSecret), ClientInvoker> _single = new();
    private volatile bool _disposed;

    /// <summary>The endpoints as the program has named them, without those from the member list.</summary>
    private volatile IReadOnlyList<string> _named = [];

    /// <summary>Creates an invoker. It connects when the first call is made.</summary>
    /// <param name="options">The endpoints of the cluster and the settings for connections.</param>
    /// <param name="log">Receives a line when an endpoint fails and when it answers again; null for no log.</param>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public ClientInvoker(TenetClientOptions options, ILogger? log = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        options = options.WithFile();
        options.Check();
        _log = log ?? NullLogger.Instance;
        _channels = options.ToChannelOptions(_log);
        _named = [.. options.Endpoints];
        Credentials = new Credentials(options.User, options.Password, options.Token, options.LimitsFirstLogin, Time);
        Caller = DeniedAttempt.CallerOf(options, _channels.Tls);
        Service = new ServiceCheck(Credentials, options);
        _probes = new EndpointProbes(Service, Time);
        Pool = new EndpointPool([.. options.Endpoints.Select(endpoint => new RoutedEndpoint(new Channel(endpoint, _channels), _log))], _probes, _channels, _log)
        {
            IsOrdered = options.OrdersEndpoints,
        };
        Keys = new PrefixedMessages(options.Prefix ?? "");
        if (EndpointSource.IsNeeded(options))
            Pool.Source = new EndpointSource(this, options, _log);
        _attemptFailed = options.AttemptFailed;
        CallOptions limit = new() { Timeout = options.CallTimeout };
        _authenticate = (request, cancellation) => RunAsync(AuthMethods.Authenticate, request, limit, cancellation);
    }

    private ClientInvoker(ClientInvoker parent, EndpointPool pool, PrefixedMessages keys)
    {
        (_parent, _channels, _log, _attemptFailed, _authenticate) = (parent, parent._channels, parent._log, parent._attemptFailed, parent._authenticate);
        (Pool, Credentials, Caller, Keys, Service, _probes) = (pool, parent.Credentials, parent.Caller, keys, parent.Service, parent._probes);
    }

    internal EndpointPool Pool { get; }

    internal Credentials Credentials { get; }

    /// <summary>Who this client is to the cluster, for people.</summary>
    internal string Caller { get; }

    internal ServiceCheck Service { get; }

    /// <summary>The prefix of all keys.</summary>
    internal PrefixedMessages Keys { get; }

    /// <summary>The settings of all connections.</summary>
    internal ChannelOptions Channels => _channels;

    internal TimeProvider Time => _channels.Time;

    internal int SendBytesMax => _channels.SendBytesMax;

    internal bool IsDisposed => _disposed || _parent is { _disposed: true };

    /// <summary>True if the user has named only endpoints with TLS. No password or token then goes to a listed URL without it.</summary>
    internal bool KeepsLoginsSecret => _parent?.KeepsLoginsSecret ?? (_channels.KeepsLoginsSecret || (_named.Count > 0 ? _named.All(UsesTls) : _channels.Tls is not null));

    /// <summary>
    /// Returns an invoker for a single endpoint with the same user: one of this invoker's endpoints, or another member's client URL. It is
    /// closed together with this invoker; disposing it does nothing.
    /// </summary>
    /// <exception cref="FormatException">The endpoint is malformed.</exception>
    public ClientInvoker At(string endpoint) => Single(endpoint, keepsLoginsSecret: false);

    /// <summary>The same for a URL that a member has named, and not the user. If it lacks the TLS of all endpoints, calls with a password or token fail unsent.</summary>
    /// <exception cref="FormatException">The URL is malformed.</exception>
    internal ClientInvoker AtListed(string url) => Single(url, KeepsLoginsSecret && !UsesTls(url));

    /// <summary>True if <see cref="AtListed"/> this URL refuses a call with these options. A caller can then choose another URL of the member.</summary>
    internal bool ExposesLogin(string url, CallOptions? options = null) =>
        (Credentials.HasLogin || Channel.HasToken(options ?? CallOptions.None)) && KeepsLoginsSecret && !UsesTls(url);

    /// <summary>Returns an invoker with the same connections whose keys have this prefix.</summary>
    internal ClientInvoker Below(PrefixedMessages keys) => keys.Prefix == Keys.Prefix ? this : new ClientInvoker(_parent ?? this, Pool, keys);

    /// <summary>
    /// Replaces the endpoints from the next call on, for example after the cluster's members have changed. Open calls continue where they
    /// are.
    /// </summary>
    /// <exception cref="ArgumentException">The list is empty.</exception>
    /// <exception cref="FormatException">An endpoint is malformed. The endpoints have not changed.</exception>
    /// <exception cref="InvalidOperationException">This invoker is for a single endpoint: it came from <see cref="At"/>.</exception>
    public void UseEndpoints(IReadOnlyList<string> endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        if (endpoints.Count == 0)
            throw new ArgumentException("a client needs an endpoint", nameof(endpoints));
        if (_parent is not null && _parent.Pool != Pool)
            throw new InvalidOperationException("an invoker for one endpoint cannot be given others");
        Pool.Replace(endpoints);
        (_parent ?? this)._named = [.. endpoints];
    }

    /// <inheritdoc/>
    public Task<TResponse> UnaryAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
        => Keys.IsEmpty ? CallAsync(method, request, options, cancellation) : CallBelowAsync(method, request, options, cancellation);

    /// <inheritdoc/>
    public async IAsyncEnumerable<TResponse> ServerStreamAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, [EnumeratorCancellation] CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
    {
        (IAsyncEnumerator<TResponse> responses, bool any) = await RouteAsync(method, Keys.Add(request), options, FirstResponseAsync, cancellation).ConfigureAwait(false);
        try
        {
            for (bool more = any; more; more = await NextResponseAsync(responses).ConfigureAwait(false))
            {
                Keys.Strip(responses.Current);
                yield return responses.Current;
            }
        }
        finally
        {
            await responses.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public IDuplexCall<TRequest, TResponse> Duplex<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
        => Open(method, options, cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // The connections are the parent's.
        if (_parent is not null)
            return;
        _disposed = true;
        _probes.Stop();
        if (Pool.Source is { } source)
            await source.DisposeAsync().ConfigureAwait(false);
        foreach (RoutedEndpoint endpoint in Pool.All.Union(_single.Values.SelectMany(static single => single.Pool.All)))
            await endpoint.DisposeAsync().ConfigureAwait(false);
        Pool.History?.Dispose();
    }

    internal void ThrowIfDisposed()
    {
        if (IsDisposed)
            throw FailureKinds.Disposed();
    }

    internal void Report(FailedAttempt attempt)
    {
        ClientTelemetry.AttemptFailed(attempt);
        if (_log.IsEnabled(LogLevel.Debug))
            _log.LogDebug("{Method} failed at {Endpoint} in attempt {Attempt}: {Code}: {Reason}", attempt.Method, attempt.Endpoint, attempt.Attempt, attempt.Error.Code, attempt.Error.Message);
        _attemptFailed?.Invoke(attempt);
    }

    internal RoutedDuplexCall<TRequest, TResponse> Open<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => new(this, method, options, cancellation);

    private ClientInvoker Single(string endpoint, bool keepsLoginsSecret) =>
        _parent?.Single(endpoint, keepsLoginsSecret).Below(Keys)
        ?? _single.GetOrAdd((endpoint, keepsLoginsSecret), static (key, parent) => parent.NewSingle(key.Endpoint, key.KeepsLoginsSecret), this);

    private ClientInvoker NewSingle(string endpoint, bool keepsLoginsSecret)
    {
        // An ordered pool must not take a member's answer about itself for a sign that it has a quorum. And the pool's channels refuse no login.
        bool mayShare = !Pool.IsOrdered && !keepsLoginsSecret;
        RoutedEndpoint place = Pool.All.FirstOrDefault(known => mayShare && known.Channel.Endpoint == endpoint)
            ?? new RoutedEndpoint(new Channel(endpoint, _channels with { KeepsLoginsSecret = keepsLoginsSecret }), _log);
        return new ClientInvoker(this, new EndpointPool([place], _probes, _channels, _log), Keys);
    }

    private bool UsesTls(string endpoint) => EndpointAddress.UsesTls(endpoint, _channels.Tls is not null);

    /// <summary>Completes when there are endpoints, and gets the user's token.</summary>
    internal ValueTask<string?> TokenAsync(string path, CallOptions options, CancellationToken cancellation)
    {
        Task ready = ReadyAsync(options, cancellation);
        if (!ready.IsCompletedSuccessfully)
            return new ValueTask<string?>(TokenAfterAsync(ready, path, options, cancellation));
        if (Credentials.TryGet(out string? token) || path == AuthMethods.Authenticate.Path)
            return new ValueTask<string?>(token);
        return new ValueTask<string?>(AskForTokenAsync(options.Timeout ?? Timeout.InfiniteTimeSpan, cancellation));
    }

    /// <summary>Completes when there are endpoints, which may have to be found first.</summary>
    internal Task ReadyAsync(CallOptions options, CancellationToken cancellation) =>
        Pool.Source?.ReadyAsync() is { IsCompletedSuccessfully: false } search ? WaitForEndpointsAsync(search, options, cancellation) : Task.CompletedTask;

    private async Task WaitForEndpointsAsync(Task search, CallOptions options, CancellationToken cancellation)
    {
        try
        {
            await search.WaitAsync(options.Timeout ?? Timeout.InfiniteTimeSpan, Time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw FailureKinds.Typed(CallStatus.DeadlineExceeded(Pool.Source?.Problem));
        }
    }

    private async Task<string?> TokenAfterAsync(Task ready, string path, CallOptions options, CancellationToken cancellation)
    {
        await ready.ConfigureAwait(false);
        return await TokenAsync(path, options, cancellation).ConfigureAwait(false);
    }

    private async Task<string?> AskForTokenAsync(TimeSpan limit, CancellationToken cancellation)
    {
        using CancellationTokenSource waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bool hasDeadline = limit != Timeout.InfiniteTimeSpan;
        RefusedLogin? refusedBefore = Credentials.Refused;
        for (int failures = 0; ; failures++)
        {
            try
            {
                return await Credentials.AskAsync(_authenticate, hasDeadline, waiting.Token, cancellation).WaitAsync(limit, Time, CancellationToken.None).ConfigureAwait(false);
            }
            catch (TimeoutException failure)
            {
                // Otherwise the queue would grow by each call of an outage. A login that has begun goes on, for later calls.
                await waiting.CancelAsync().ConfigureAwait(false);

                // This is no outage: the call has waited behind logins that were refused.
                if (Credentials.Refused is { } refused && refused != refusedBefore)
                    throw refused.ToException();
                throw CallStatus.DeadlineExceeded((Exception?)Pool.Problem ?? failure);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                throw new OperationCanceledException(cancellation);
            }
            catch (UnavailableException failure) when (!hasDeadline && Credentials.WaitsThroughOutages)
            {
                if (failure.Code != StatusCode.DeadlineExceeded)
                    await StreamEnds.PauseAsync(failures, Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<TResponse> CallBelowAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        TResponse response = await CallAsync(method, Keys.Add(request), options, cancellation).ConfigureAwait(false);
        Keys.Strip(response);
        return response;
    }

    private Task<TResponse> CallAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => ClientTelemetry.CallsAreObserved ? ObserveAsync(method, request, options, cancellation) : RunAsync(method, request, options, cancellation);

    private async Task<TResponse> ObserveAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        using Activity? activity = ClientTelemetry.StartCall(method.Path);
        long startedAt = Time.GetTimestamp();
        Exception? failure = null;
        try
        {
            return await RunAsync(method, request, options, cancellation).ConfigureAwait(false);
        }
        catch (Exception caught)
        {
            failure = caught;
            throw;
        }
        finally
        {
            ClientTelemetry.EndCall(activity, method.Path, Time.GetElapsedTime(startedAt), failure);
        }
    }

    private Task<TResponse> RunAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => RouteAsync(method, request, options, static (method, request, attempt) => attempt.Channel.UnaryAsync(method, request, attempt.Options, attempt.Token, attempt.Cancellation), cancellation);

    /// <summary>Gets the first response. Until then the call may move to another endpoint; afterwards it stays where it is.</summary>
    private static async Task<(IAsyncEnumerator<TResponse> Responses, bool Any)> FirstResponseAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, Attempt attempt)
        where TRequest : class
        where TResponse : class
    {
        IAsyncEnumerator<TResponse> responses = attempt.Channel
            .ServerStreamAsync(method, request, attempt.Options, attempt.Token, attempt.Cancellation).GetAsyncEnumerator(attempt.Cancellation);
        try
        {
            return (responses, await responses.MoveNextAsync().ConfigureAwait(false));
        }
        catch
        {
            await responses.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static async ValueTask<bool> NextResponseAsync<TResponse>(IAsyncEnumerator<TResponse> responses)
    {
        try
        {
            return await responses.MoveNextAsync().ConfigureAwait(false);
        }
        catch (CallException failure)
        {
            throw FailureKinds.Typed(failure);
        }
    }
}
