using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Json;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;

namespace Tenet.Rpc.Gateway;

/// <summary>The response to an HTTP request. Small responses have a Content-Length; large ones and streams are chunked.</summary>
internal sealed class HttpReply(IFeatureCollection features) : GatewayReply
{
    private const string Json = "application/json";
    private const string MetadataContentType = "Grpc-Metadata-Content-Type";

    private readonly IHttpRequestFeature _request = features.GetRequiredFeature<IHttpRequestFeature>();
    private readonly IHttpResponseFeature _response = features.GetRequiredFeature<IHttpResponseFeature>();
    private readonly IHttpResponseBodyFeature _body = features.GetRequiredFeature<IHttpResponseBodyFeature>();
    private Task _flushing = Task.CompletedTask;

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

        // Each line is its own chunk, even if more follows: some clients expect one message per chunk, as etcd always sends them.
        line.MoveTo(Writer);
        IsInMessage = false;
        // The wait may be cancelled, but not the flush: a partly sent line must arrive complete.
        _flushing = Writer.FlushAsync(CancellationToken.None).AsTask();
        await _flushing.WaitAsync(cancellation);
    }

    /// <summary>
    /// Must complete before the request ends. The server reuses the body's writer and stream, so a flush that outlived an aborted request would
    /// write into the next response.
    /// </summary>
    public async Task WaitForLastFlushAsync() => await _flushing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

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
        await _body.StartAsync();
    }

    protected override Task DrainAsync() => _flushing;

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
