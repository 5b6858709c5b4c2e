using System.Buffers;
using Tenet.Client.Calls.Http2;

namespace Tenet.Client.Calls;

/// <summary>
/// Small calls to one endpoint that block the calling thread, on a connection of their own. Nothing here needs the thread pool: not the name
/// lookup, the connection or TLS. The exception is a custom <see cref="ChannelOptions.Connect"/>, whose stream is asynchronous.
/// </summary>
internal sealed class BlockingChannel(Dialer dialer, RequestHeads heads, ChannelOptions options) : IDisposable
{
    private const int ResponseBytesMax = 1024 * 1024;

    private readonly SemaphoreSlim _connecting = new(1);
    private volatile UnaryConnection? _connection;
    private volatile bool _isDisposed;
    private int _failedDials;

    /// <summary>Makes a unary call.</summary>
    /// <inheritdoc cref="Stream"/>
    public TResponse Unary<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CancellationToken limit)
        where TRequest : class
        where TResponse : class
    {
        TResponse? response = null;
        Call(method, [request], token: null, staysOpen: false, answer => response = answer, limit);
        return response!;
    }

    /// <summary>Sends requests of at most 16 KiB in all on one stream, and passes on a response for each.</summary>
    /// <exception cref="CallException">The call failed, the member has no leader, or the limit was cancelled.</exception>
    public void Stream<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest[] requests, string? token, Action<TResponse> answered, CancellationToken limit)
        where TRequest : class
        where TResponse : class
        => Call(method, requests, token, staysOpen: true, answered, limit);

    public void Dispose()
    {
        _isDisposed = true;
        _connection?.Dispose();
    }

    private void Call<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest[] requests, string? token, bool staysOpen, Action<TResponse> answered, CancellationToken limit)
        where TRequest : class
        where TResponse : class
    {
        UnaryConnection? connection = null;
        UnaryExchange? exchange = null;
        try
        {
            connection = Connect(limit);

            // A connection on which a call has timed out may be dead. Closing it also ends a blocked write.
            using CancellationTokenRegistration closing = limit.UnsafeRegister(_ => connection.Abort(new IOException("no answer", new TimeoutException())), null);
            BlockingBody body = new();
            exchange = connection.TryStart(heads.For(method.Path, null, token, requiresLeader: true), Encode(method, requests), ResponseBytesMax, body, staysOpen)
                ?? throw new NotProcessedException();
            using MessageReader reader = new(body, ResponseBytesMax);
            int missing = requests.Length;
            while (reader.ReadAsync(method.ResponseCodec, limit).AsTask().GetAwaiter().GetResult() is { } response)
            {
                answered(response);

                // etcd's gRPC proxy drops outstanding answers when the stream of requests ends.
                if (--missing == 0)
                    connection.EndRequest(exchange);
            }

            if (missing > 0)
                throw (exchange.Response is { } end ? CallStatus.AtEnd(end) : null) ?? CallStatus.UnexpectedEnd();
        }
        catch (CallException) when (exchange?.Response is { } response)
        {
            // A load balancer's error page is no message, and its head says why.
            CallStatus.CheckHead(response, method.Path, staysOpen ? null : requests[0]);
            throw;
        }
        catch (Exception failure) when (failure is not CallException)
        {
            throw limit.IsCancellationRequested ? CallStatus.DeadlineExceeded(failure) : CallStatus.FromFailure(failure, wasSent: exchange is not null, advice: "");
        }
        finally
        {
            if (exchange is not null)
                connection!.Release(exchange);
        }
    }

    private ReadOnlySpan<byte> Encode<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest[] requests)
        where TRequest : class
        where TResponse : class
    {
        ArrayBufferWriter<byte> body = new();
        foreach (TRequest request in requests)
        {
            byte[] frame = MessageWriter.Rent(method.RequestCodec, request, options.SendBytesMax, out int length);
            body.Write(frame.AsSpan(0, length));
            ArrayPool<byte>.Shared.Return(frame);
        }

        return body.WrittenSpan;
    }

    private UnaryConnection Connect(CancellationToken limit)
    {
        _connecting.Wait(limit);
        try
        {
            if (_connection is not { IsOpen: true })
                _connection = Open(_failedDials++, limit);
            _failedDials = 0;
            if (_isDisposed)
                _connection.Dispose();
            return _connection;
        }
        finally
        {
            _connecting.Release();
        }
    }

    private UnaryConnection Open(int failedDials, CancellationToken limit)
    {
        // This timer needs the pool. Without it, the caller's limit still ends the attempt.
        using CancellationTokenSource timeout = new(options.DialTimeout, options.Time);
        using CancellationTokenSource opening = CancellationTokenSource.CreateLinkedTokenSource(limit, timeout.Token);
        Stream stream = dialer.ConnectBlockingAsync(failedDials, opening.Token).GetAwaiter().GetResult();
        TaskCompletionSource settled = new();
        UnaryConnection connection = new(stream, options with { KeepAliveTime = Timeout.InfiniteTimeSpan }, runsCallers: false, _ => settled.TrySetResult());
        new Thread(() => _ = ReadAsync()) { IsBackground = true, Name = "Tenet.Client" }.UnsafeStart();
        using (opening.Token.UnsafeRegister(_ => Abandon(), null))
            settled.Task.GetAwaiter().GetResult();
        return connection.IsOpen ? connection : throw new EndOfStreamException();

        async Task ReadAsync()
        {
            await connection.RunAsync().ConfigureAwait(false);
            settled.TrySetResult();
        }

        void Abandon()
        {
            settled.TrySetException(new TimeoutException());
            connection.Dispose();
        }
    }
}
