using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Runtime.CompilerServices;
using Tenet.Client.Calls.Http2;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Calls;

/// <summary>
/// gRPC calls to one endpoint over HTTP/2. The connection is opened when needed and reopened after a failure; a program that makes many calls gets a second one.
/// Only a request that the server has not looked at is sent again. <see cref="CallException.NeverSent"/> says whether a caller may repeat others.
/// </summary>
public sealed partial class Channel : ICallInvoker, IAsyncDisposable, IDisposable
{
    private static readonly MediaTypeHeaderValue ContentType = new(CallContentType.Plain);

    private readonly ChannelOptions _options;
    private readonly EndpointAddress _address;
    private readonly Uri _root;
    private readonly SocketsHttpHandler _handler;
    private readonly HttpMessageInvoker _http;
    private readonly DirectConnection _direct;
    private readonly ChannelConnections _connections;
    private readonly Dialer _dialer;
    private readonly RequestHeads _heads;
    private readonly string _advice;
    private volatile bool _hasAnswered;
    private readonly ConcurrentDictionary<string, Uri> _uris = new();

    /// <param name="endpoint">
    /// <c>host:port</c>, <c>http://…</c>, <c>https://…</c>, <c>unix:path</c>, <c>unix://path</c> or <c>unixs://path</c>. Without a scheme,
    /// TLS is used if <see cref="ChannelOptions.Tls"/> is set.
    /// </param>
    /// <param name="options">Settings of the connection; null for the defaults.</param>
    /// <exception cref="FormatException">The endpoint is malformed.</exception>
    public Channel(string endpoint, ChannelOptions? options = null)
    {
        _options = options ?? new ChannelOptions();
        _address = EndpointAddress.Parse(endpoint, _options.Tls is not null);
        _root = _address.RootFor(_options.Tls);
        SslClientAuthenticationOptions tls = Completed(_options.Tls ?? ServerTrust.OfSystem());
        _dialer = new Dialer(_address, _options, tls);
        _connections = new ChannelConnections(Time);
        _handler = Outgoing.HandlerOver((_, cancellation) => _dialer.ConnectAsync(cancellation), tls);
        _handler.PlaintextStreamFilter = (context, _) => new(new GreetedConnection(context.PlaintextStream, _connections, _options));
        _handler.ConnectTimeout = _options.DialTimeout;
        _handler.PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan;
        // A second connection is opened only if the server limits the streams of one.
        _handler.EnableMultipleHttp2Connections = true;
        _handler.KeepAlivePingDelay = _options.KeepAliveTime;
        _handler.KeepAlivePingTimeout = _options.KeepAliveTimeout;
        _handler.KeepAlivePingPolicy = _options.KeepAliveWithoutCalls ? HttpKeepAlivePingPolicy.Always : HttpKeepAlivePingPolicy.WithActiveRequests;
        _advice = AdviceFor(_root, _options.Tls);
        _http = new HttpMessageInvoker(_handler);
        _direct = new DirectConnection(_dialer, _options, _connections.Heard);
        _heads = new RequestHeads(_root);
    }

    /// <summary>The endpoint as it was passed to the constructor.</summary>
    public string Endpoint => _address.Text;

    /// <inheritdoc/>
    public Task<TResponse> UnaryAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
        => UnaryAsync(method, request, options, null, cancellation);

    /// <inheritdoc/>
    public IAsyncEnumerable<TResponse> ServerStreamAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
        => ServerStreamAsync(method, request, options, null, cancellation);

    /// <inheritdoc/>
    public IDuplexCall<TRequest, TResponse> Duplex<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
        => Duplex(method, options, null, cancellation);

    /// <summary>The time without traffic after which the server is pinged.</summary>
    internal TimeSpan KeepAliveTime => _options.KeepAliveTime;

    internal TimeProvider Time => _options.Time;

    /// <summary>True if small calls have a connection of their own now.</summary>
    internal bool HasDirectConnection => _direct.IsOpen;

    /// <summary>Creates a channel to the same endpoint that works without the thread pool. The caller disposes it.</summary>
    internal BlockingChannel CreateBlocking() => new(_dialer, new RequestHeads(_root), _options);

    /// <summary>Creates a channel to the same endpoint that pings half as often; null for a channel that never pings.</summary>
    internal Channel? WithFewerPings() =>
        KeepAliveTime == Timeout.InfiniteTimeSpan ? null : new Channel(Endpoint, _options with { KeepAliveTime = 2 * KeepAliveTime });

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Closes the connections. Calls and streams in progress fail.</summary>
    public void Dispose()
    {
        _connections.Dispose();
        _http.Dispose();
        _direct.Dispose();
    }

    internal async Task<TResponse> UnaryAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, string? token, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        RequireSecrecy(method.Path, options, token is not null);
        byte[] frame = MessageWriter.Rent(method.RequestCodec, request, _options.SendBytesMax, out int length);
        int bytesMax = Math.Min(_options.ReceiveBytesMax, options.ReceiveBytesMax);
        bool wasSent = false;
        MessageContent? content = null;
        using CallDeadline? deadline = Bound(options) is { } limit ? CallDeadline.Rent(limit, Time, cancellation) : null;
        Interlocked.Increment(ref _openCalls);
        try
        {
            CancellationToken stop = deadline?.Token ?? cancellation;
            if (TryStartDirectly(method.Path, options, token, frame.AsSpan(0, length), bytesMax) is { } exchange)
            {
                try
                {
                    wasSent = true;
                    using (stop.UnsafeRegister(static exchange => ((UnaryExchange)exchange!).Cancel(), exchange))
                        await exchange.EndAsync().ConfigureAwait(false);
                    ArrayPool<byte>.Shared.Return(frame);
                    return await ReadOnlyMessageAsync(method, request, exchange, stop).ConfigureAwait(false);
                }
                catch (NotProcessedException)
                {
                    wasSent = false;
                }
            }

            content = new MessageContent(frame, length);
            HttpRequestMessage message = Compose(method.Path, content, options, token);
            if (options.RequiresLeader)
                message.Headers.TryAddWithoutValidation(CallMetadata.RequireLeader.Key, CallMetadata.RequireLeader.Value);
            using HttpResponseMessage response = await _http.SendAsync(message, stop).ConfigureAwait(false);
            CheckHead(response, method.Path, request);
            using MessageReader reader = new(await response.Content.ReadAsStreamAsync(stop).ConfigureAwait(false), bytesMax);
            TResponse answer = await ReadOnlyMessageAsync(method, reader, response, stop).ConfigureAwait(false);
            // Only now has the transport certainly finished reading the frame.
            ArrayPool<byte>.Shared.Return(frame);
            return answer;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellation);
        }
        catch (OperationCanceledException failure) when (deadline is not null && deadline.Token.IsCancellationRequested)
        {
            throw CallStatus.DeadlineExceeded(failure);
        }
        catch (Exception failure) when (deadline is not null && deadline.IsDue(Time) && CallStatus.IsCancelledByServer(failure))
        {
            // etcd resets the stream at the deadline, and its timer may fire before the client's.
            throw CallStatus.DeadlineExceeded(failure);
        }
        catch (Exception failure) when (failure is not CallException)
        {
            throw Failed(failure, wasSent || content is { WasSent: true });
        }
        finally
        {
            Interlocked.Decrement(ref _openCalls);
        }
    }

    internal async IAsyncEnumerable<TResponse> ServerStreamAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, string? token, [EnumeratorCancellation] CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        DuplexCall<TRequest, TResponse> call = Duplex(method, options, token, cancellation);
        try
        {
            if (await call.TryWriteAsync(request, CancellationToken.None).ConfigureAwait(false))
                await call.CompleteAsync().ConfigureAwait(false);
            while (await call.ReadAsync(CancellationToken.None).ConfigureAwait(false) is { } message)
                yield return message;
        }
        finally
        {
            await call.DisposeAsync().ConfigureAwait(false);
        }
    }

    internal DuplexCall<TRequest, TResponse> Duplex<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, CallOptions options, string? token, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        RequireSecrecy(method.Path, options, token is not null);
        StreamedContent content = new();
        ChannelOptions limits = options.ReceiveBytesMax < _options.ReceiveBytesMax ? _options with { ReceiveBytesMax = options.ReceiveBytesMax } : _options;
        return new DuplexCall<TRequest, TResponse>(method, this, limits, Bound(options), _http, Compose(method.Path, content, options, token), content, cancellation);
    }

    /// <summary>Creates the exception for a failure of the transport.</summary>
    internal CallException Failed(Exception failure, bool wasSent)
    {
        if (_connections.Disposed.IsCancellationRequested)
            return new CallException(StatusCode.Cancelled, CallStatus.Closing, failure) { NeverSent = !wasSent, IsDisposal = true };
        return CallStatus.FromFailure(failure, wasSent, _hasAnswered ? "" : _advice, (stage, reason) => ConnectionFault.Diagnose(_address, stage, reason, ShownClient.Of(_options, _hasAnswered)));
    }

    /// <summary>Checks the headers of a response and throws if it is not gRPC.</summary>
    internal void CheckHead(HttpResponseMessage response, string path, object? request)
    {
        _hasAnswered = true;
        CallStatus.CheckHead(response, path, request);
    }

    private static TimeSpan? Bound(CallOptions options) => options.Timeout == Timeout.InfiniteTimeSpan ? null : options.Timeout;

    /// <summary>Adds what every connection needs.</summary>
    internal static SslClientAuthenticationOptions Completed(SslClientAuthenticationOptions tls)
    {
        tls.ApplicationProtocols ??= [SslApplicationProtocol.Http2];
        tls.RemoteCertificateValidationCallback ??= ServerCertificate.Check;
        return tls;
    }

    /// <summary>
    /// Servers close connections without a reason if the client uses the wrong protocol (with or without TLS). Names the settings to check.
    /// </summary>
    private static string AdviceFor(Uri root, SslClientAuthenticationOptions? tls) =>
        root.Scheme != Uri.UriSchemeHttps ? "; does the server want TLS (https://), or is it not ready yet?"
        : tls is { ClientCertificateContext: not null } or { ClientCertificates.Count: > 0 } or { LocalCertificateSelectionCallback: not null } ? "; does the server believe the client's certificate?"
        : "; does the server want a client certificate?";

    private UnaryExchange? TryStartDirectly(string path, CallOptions options, string? token, ReadOnlySpan<byte> frame, int bytesMax)
    {
        if (options.Metadata.Count > 0 || _direct.Get() is not { } connection)
            return null;
        byte[] head = _heads.For(path, Bound(options), token, options.RequiresLeader, options.WriteId?.Ticket);
        if (options.WriteId is not { } write)
            return connection.TryStart(head, frame, bytesMax);
        Span<byte> buffer = stackalloc byte[512];
        return connection.TryStart(RequestHeads.WithId(head, write, buffer), frame, bytesMax);
    }

    private async ValueTask<TResponse> ReadOnlyMessageAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, UnaryExchange exchange, CancellationToken stop)
        where TRequest : class
        where TResponse : class
    {
        using MessageReader reader = new(exchange.Body, exchange.BodyBytes, exchange.BytesMax);
        if (exchange.Response is not null)
            CheckHead(exchange.Response, method.Path, request);
        return await ReadOnlyMessageAsync(method, reader, exchange.Response, stop).ConfigureAwait(false);
    }

    /// <summary>Reads the message of a response, and its status; no response stands for one whose status is OK.</summary>
    private static async ValueTask<TResponse> ReadOnlyMessageAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, MessageReader reader, HttpResponseMessage? response, CancellationToken stop)
        where TRequest : class
        where TResponse : class
    {
        TResponse? answer = await reader.ReadAsync(method.ResponseCodec, stop).ConfigureAwait(false);
        // The status follows after the end of the body.
        bool more = answer is not null && await reader.ReadAsync(method.ResponseCodec, stop).ConfigureAwait(false) is not null;
        if (!more && response is not null && CallStatus.AtEnd(response) is { } status)
            throw status;
        if (more || answer is null || reader.EndedInside)
            throw more ? CallStatus.SecondResponse() : CallStatus.UnexpectedEnd();
        return answer;
    }

    private HttpRequestMessage Compose(string path, HttpContent content, CallOptions options, string? token)
    {
        content.Headers.ContentType = ContentType;
        HttpRequestMessage message = new(HttpMethod.Post, _uris.GetOrAdd(path, static (path, root) => new Uri(root, path), _root))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        HttpRequestHeaders headers = message.Headers;
        headers.TryAddWithoutValidation("te", "trailers");
        headers.TryAddWithoutValidation("user-agent", CallMetadata.UserAgent);
        if (Bound(options) is { } timeout)
            headers.TryAddWithoutValidation("grpc-timeout", CallTimeout.Format(timeout));
        bool versioned = false;
        foreach ((string name, string value) in options.Metadata)
        {
            headers.TryAddWithoutValidation(name, value);
            versioned |= name == CallMetadata.ApiVersionName;
        }

        if (!versioned)
            headers.TryAddWithoutValidation(CallMetadata.ApiVersionName, CallMetadata.ApiVersion);
        if (token is not null)
            headers.TryAddWithoutValidation(CallMetadata.TokenName, token);
        if (options.WriteId is { } write)
        {
            headers.TryAddWithoutValidation(WriteMetadata.Id, write.Id.ToString(WriteId.Format));
            headers.TryAddWithoutValidation(WriteMetadata.Ticket, write.Ticket);
            if (write.IsRepeat)
                headers.TryAddWithoutValidation(WriteId.Repeat.Key, WriteId.Repeat.Value);
        }

        if (TraceContext.Current is { } trace)
        {
            headers.TryAddWithoutValidation("traceparent", trace.Parent);
            if (trace.State is not null)
                headers.TryAddWithoutValidation("tracestate", trace.State);
        }

        return message;
    }
}
