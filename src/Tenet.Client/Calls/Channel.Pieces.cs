using System.Buffers;

namespace Tenet.Client.Calls;

/// <content>Unary calls whose large responses are read piece by piece. They use HttpClient, because the direct connection has no flow control.</content>
public sealed partial class Channel : IPiecewiseInvoker
{
    bool IPiecewiseInvoker.ReadsInPieces => true;

    Task<(TResponse? Message, ResponseBody? Body)> IPiecewiseInvoker.BeginAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => BeginAsync(method, request, options, null, cancellation);

    internal async Task<(TResponse? Message, ResponseBody? Body)> BeginAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, string? token, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        RequireSecrecy(method.Path, options, token is not null);
        byte[] frame = MessageWriter.Rent(method.RequestCodec, request, _options.SendBytesMax, out int length);
        MessageContent content = new(frame, length);
        HttpResponseMessage? response = null;
        Interlocked.Increment(ref _openCalls);
        try
        {
            response = await _http.SendAsync(Compose(method.Path, content, options, token), cancellation).ConfigureAwait(false);
            CheckHead(response, method.Path, request);
            ResponseBody body = new(this, response, await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false));
            await body.StartAsync(_options.ReceiveBytesMax, cancellation).ConfigureAwait(false);
            if (body.Length > ResponseBody.SmallBytesMax)
            {
                response = null;
                return (null, body);
            }

            TResponse message = await body.ReadWholeAsync(method.ResponseCodec, cancellation).ConfigureAwait(false);
            ArrayPool<byte>.Shared.Return(frame);
            return (message, null);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellation);
        }
        catch (Exception failure) when (failure is not CallException)
        {
            throw Failed(failure, content.WasSent);
        }
        finally
        {
            Interlocked.Decrement(ref _openCalls);
            response?.Dispose();
        }
    }
}
