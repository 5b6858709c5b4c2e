using System.Buffers;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Calls;

/// <summary>A duplex call on one channel.</summary>
internal sealed class DuplexCall<TRequest, TResponse> : IDuplexCall<TRequest, TResponse>
    where TRequest : class
    where TResponse : class
{
    private readonly ClientMethod<TRequest, TResponse> _method;
    private readonly Channel _channel;
    private readonly ChannelOptions _limits;
    private readonly StreamedContent _content;
    private readonly CancellationToken _caller;

    /// <summary>Never disposed, and it owns no timer: the token of a read or write that still runs may cancel it after the call was disposed.</summary>
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenRegistration _callerLink;
    private readonly Task<HttpResponseMessage> _response;
    private readonly CancellationTokenSource? _deadline;
    private MessageReader? _reader;
    private bool _disposed;

    /// <summary>Starts the call. The request is on its way when this returns.</summary>
    public DuplexCall(
        ClientMethod<TRequest, TResponse> method,
        Channel channel,
        ChannelOptions limits,
        TimeSpan? timeout,
        HttpMessageInvoker http,
        HttpRequestMessage message,
        StreamedContent content,
        CancellationToken cancellation)
    {
        (_method, _channel, _limits, _content, _caller) = (method, channel, limits, content, cancellation);
        if (timeout is { } limit)
            _deadline = new CancellationTokenSource(limit > TimeSpan.Zero ? limit : TimeSpan.Zero, limits.Time);
        _callerLink = StopWith(cancellation);
        _ = StopWith(_deadline?.Token ?? CancellationToken.None);
        channel.CountStreams(1);
        _response = OpenAsync(http, message);
    }

    /// <summary>Completes when the call has a connection, and fails if the call fails. Nothing is sent before.</summary>
    public Task Opened => _content.Opened;

    public async Task WriteAsync(TRequest request, CancellationToken cancellation = default)
    {
        byte[] frame = MessageWriter.Rent(_method.RequestCodec, request, _limits.SendBytesMax, out int length);
        using CancellationTokenRegistration registration = StopWith(cancellation);
        try
        {
            Stream stream = await _content.Opened.ConfigureAwait(false);
            await stream.WriteAsync(frame.AsMemory(0, length), _stop.Token).ConfigureAwait(false);
            await stream.FlushAsync(_stop.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ObjectDisposedException or OperationCanceledException && !_stop.IsCancellationRequested)
        {
            throw new CallException(StatusCode.Cancelled, "the call has ended", failure);
        }
        catch (Exception failure) when (NeedsTranslation(failure, cancellation))
        {
            throw Translate(failure, cancellation);
        }

        ArrayPool<byte>.Shared.Return(frame);
    }

    /// <summary>Sends a message. Returns false if the call has ended; the next read throws the reason.</summary>
    public async Task<bool> TryWriteAsync(TRequest request, CancellationToken cancellation)
    {
        try
        {
            await WriteAsync(request, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (CallException failure) when (!failure.NeverSent)
        {
            return false;
        }
    }

    public Task CompleteAsync()
    {
        _content.Complete();
        return Task.CompletedTask;
    }

    public async ValueTask<TResponse?> ReadAsync(CancellationToken cancellation = default)
    {
        using CancellationTokenRegistration registration = StopWith(cancellation);
        try
        {
            HttpResponseMessage response = await _response.ConfigureAwait(false);
            _reader ??= new MessageReader(await response.Content.ReadAsStreamAsync(_stop.Token).ConfigureAwait(false), _limits.ReceiveBytesMax);
            if (await _reader.ReadAsync(_method.ResponseCodec, _stop.Token).ConfigureAwait(false) is { } message)
                return message;
            _content.Complete();
            if (CallStatus.AtEnd(response) is { } status)
                throw status;
            return _reader.EndedInside ? throw CallStatus.UnexpectedEnd() : null;
        }
        catch (Exception failure) when (NeedsTranslation(failure, cancellation))
        {
            throw Translate(failure, cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_disposed)
            return;
        _disposed = true;
        _channel.CountStreams(-1);
        await _stop.CancelAsync().ConfigureAwait(false);
        _content.Fail(new CallException(StatusCode.Cancelled, "context canceled"));
        await ((Task)_response).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_response.IsCompletedSuccessfully)
            (await _response.ConfigureAwait(false)).Dispose();
        // The reader's buffer is left to the garbage collector: a read may still be running.
        _callerLink.Unregister();
        _deadline?.Dispose();
    }

    private async Task<HttpResponseMessage> OpenAsync(HttpMessageInvoker http, HttpRequestMessage message)
    {
        try
        {
            HttpResponseMessage response = await http.SendAsync(message, _stop.Token).ConfigureAwait(false);
            try
            {
                _channel.CheckHead(response, path: "", request: null);
                return response;
            }
            catch
            {
                response.Dispose();
                throw;
            }
        }
        catch (Exception failure)
        {
            Exception told = failure is CallException ? failure : Translate(failure, CancellationToken.None);
            _content.Fail(told);
            throw told;
        }
    }

    private CancellationTokenRegistration StopWith(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(static stop => ((CancellationTokenSource)stop!).Cancel(), _stop);

    /// <summary>A call that was stopped while it opened has stored that as its failure, without knowing whose token had stopped it.</summary>
    private static bool NeedsTranslation(Exception failure, CancellationToken cancellation) =>
        failure is not CallException || cancellation.IsCancellationRequested;

    private Exception Translate(Exception failure, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return new OperationCanceledException(failure.Message, failure, cancellation);
        if (_caller.IsCancellationRequested)
            return new OperationCanceledException(failure.Message, failure, _caller);
        if (_disposed)
            return new CallException(StatusCode.Cancelled, "context canceled", failure);
        if (_deadline is { IsCancellationRequested: true } && failure is OperationCanceledException)
            return CallStatus.DeadlineExceeded(failure);
        return _channel.Failed(failure, _content.Opened.IsCompletedSuccessfully);
    }
}
