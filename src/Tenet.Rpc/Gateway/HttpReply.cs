using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Json;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;

namespace Tenet.Rpc.Gateway;

/// <summary>
/// The response to an HTTP request. Small responses have a Content-Length; large ones and streams are chunked. Each line of a stream is one chunk, as
/// with etcd, because some clients parse each chunk as a message. Kestrel would end a chunk at each of its buffers, so the chunks are framed here.
/// </summary>
internal sealed class HttpReply(IFeatureCollection features) : GatewayReply
{
    private const string Json = "application/json";
    private const string MetadataContentType = "Grpc-Metadata-Content-Type";

    private static readonly byte[] LastChunk = "0\r\n\r\n"u8.ToArray();

    private readonly IHttpRequestFeature _request = features.GetRequiredFeature<IHttpRequestFeature>();
    private readonly IHttpResponseFeature _response = features.GetRequiredFeature<IHttpResponseFeature>();
    private readonly IHttpResponseBodyFeature _body = features.GetRequiredFeature<IHttpResponseBodyFeature>();
    private Task _flushing = Task.CompletedTask;
    private bool _isChunked;
    private long _chunkLeft;

    public override bool NeedsLineLength => HasChunks;

    private bool HasChunks => HttpProtocol.IsHttp11(_request.Protocol);

    private PipeWriter Writer => _body.Writer;

    public override async ValueTask SendPartAsync(JsonOutput part, CancellationToken cancellation)
    {
        try
        {
            await SendLineAsync(part, moreFollows: false, cancellation);
        }
        finally
        {
            IsInMessage = HasStarted;
        }
    }

    public override ValueTask AnswerAsync(JsonOutput body)
    {
        if (IsInMessage)
            return SendLineAsync(body, moreFollows: false, CancellationToken.None);
        _response.Headers[MetadataContentType] = CallContentType.Plain;
        return SendAsync(200, body);
    }

    public override async ValueTask SendLineAsync(JsonOutput line, bool moreFollows, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (!HasStarted)
        {
            _response.Headers[MetadataContentType] = CallContentType.Plain;
            await BeginStreamAsync(StatusCode.Ok, hasLines: true);
        }

        if (_isChunked)
            WriteToChunk(line);
        else
            line.MoveTo(Writer);
        IsInMessage = _chunkLeft > 0;
        // The wait may be cancelled, but not the flush: a partly sent line must arrive complete.
        _flushing = Writer.FlushAsync(CancellationToken.None).AsTask();
        await _flushing.WaitAsync(cancellation);
    }

    /// <summary>
    /// Must complete before the request ends. The server reuses the body's writer and stream, so a flush that outlived an aborted request would
    /// write into the next response.
    /// </summary>
    public async Task CompleteAsync()
    {
        await _flushing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_isChunked)
            return;
        if (IsInMessage)
            features.GetRequiredFeature<IHttpRequestLifetimeFeature>().Abort();
        else
            await Writer.WriteAsync(LastChunk);
    }

    protected override ValueTask SendRefusalAsync(EtcdError error, JsonOutput body)
    {
        if (error.Code == StatusCode.Unauthenticated)
            _response.Headers.WWWAuthenticate = error.Message;
        return SendAsync(StatusOf(error.Code), body);
    }

    protected override async ValueTask BeginStreamAsync(StatusCode code, bool hasLines)
    {
        if (HasStarted)
            return;
        HasStarted = true;
        _response.StatusCode = StatusOf(code);
        if (hasLines)
            _response.Headers.ContentType = Json;

        // Kestrel leaves the framing to whoever sets this header.
        _isChunked = HasChunks;
        if (_isChunked)
            _response.Headers.TransferEncoding = "chunked";
        await _body.StartAsync();
    }

    protected override Task DrainAsync() => _flushing;

    private void WriteToChunk(JsonOutput part)
    {
        if (_chunkLeft == 0)
        {
            _chunkLeft = LineBytes ?? part.Length;
            Encoding.ASCII.GetBytes($"{_chunkLeft:x}\r\n", Writer);
        }

        // A compaction can change a message between its two readings.
        if (part.Length > _chunkLeft)
            throw LimitErrors.RevisionLost.ToException();
        _chunkLeft -= part.Length;
        part.MoveTo(Writer);
        if (_chunkLeft == 0)
            Writer.Write("\r\n"u8);
    }

    private async ValueTask SendAsync(int status, JsonOutput body)
    {
        HasStarted = true;
        _response.StatusCode = status;
        _response.Headers.ContentType = Json;
        // A client that accepts trailers gets a chunked response.
        if (!_request.Headers.TE.ToString().Contains("trailers", StringComparison.OrdinalIgnoreCase))
            _response.Headers.ContentLength = body.Length;
        await _body.StartAsync();
        if (!HttpMethods.IsHead(_request.Method))
            await body.SendToAsync(Writer, CancellationToken.None);
    }
}
