using System.Collections.Frozen;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using Tenet.Rpc.Gateway;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Http;

/// <summary>The HTTP/1.1 side of one listener: checks access, finds the page or the gateway's call, and writes the response.</summary>
internal sealed class PageTable(RpcListener options, Lazy<JsonGateway>? gateway)
{
    /// <summary>The prefix of the gateway's paths before the API was stable.</summary>
    private const string BetaRoot = "/v3beta/";

    private readonly FrozenDictionary<string, HttpEndpoint> _pages = options.Endpoints.ToFrozenDictionary(page => page.Path, StringComparer.Ordinal);
    private readonly HttpAccess? _access = options.Access;
    private readonly bool _besideGrpc = options.Grpc;

    /// <summary>True if an HTTP/2 request of this content type is a gRPC call, on a connection that serves both calls and pages.</summary>
    public bool LeavesToGrpc(string? contentType) => _besideGrpc && contentType?.Contains("application/grpc", StringComparison.Ordinal) == true;

    public bool IsEmpty => _pages.Count == 0 && gateway is null;

    public async Task AnswerAsync(IFeatureCollection features)
    {
        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        IHttpResponseFeature response = features.GetRequiredFeature<IHttpResponseFeature>();
        string path = request.Path.StartsWith(BetaRoot, StringComparison.Ordinal) ? JsonGateway.Root + request.Path[BetaRoot.Length..] : request.Path;
        EndpointReply? reply = _access?.Refuse(features, path);
        if (reply is null && options.Console is not null)
            reply = await options.Console(features, path);
        if (_access is { ChecksOnlyOrigin: false } && reply is null)
        {
            _access.AddHeaders(request.Headers, response.Headers);
            if (HttpMethods.IsOptions(request.Method))
                reply = new EndpointReply(200, "", ReadOnlyMemory<byte>.Empty);
        }

        reply ??= CleanPath.Redirect(request.Method, request.RawTarget);
        if (reply is null && gateway is not null && path.StartsWith(JsonGateway.Root, StringComparison.Ordinal))
        {
            await gateway.Value.AnswerAsync(features, path);
            return;
        }

        reply ??= await FindAsync(features, request);
        using IDisposable? held = reply.Held;
        response.StatusCode = reply.Status;
        if (reply.ContentType.Length > 0)
            response.Headers.ContentType = reply.ContentType;
        if (reply.NoSniff)
            response.Headers.XContentTypeOptions = "nosniff";
        if (reply.Allow is not null)
            response.Headers.Allow = reply.Allow;
        if (reply.Location is not null)
            response.Headers.Location = reply.Location;
        if (reply.ContentEncoding is not null)
            response.Headers.ContentEncoding = reply.ContentEncoding;
        foreach ((string name, string value) in reply.Headers)
            response.Headers[name] = value;
        if (reply.Streamed is { } write)
            await write(gateway!.Value.CallsOf(features), features.GetRequiredFeature<IHttpResponseBodyFeature>().Stream);
        else
            await SendBodyAsync(features, request, response, reply);
    }

    private static async Task SendBodyAsync(IFeatureCollection features, IHttpRequestFeature request, IHttpResponseFeature response, EndpointReply reply)
    {
        using PooledBody? pooled = reply.Pooled;
        response.Headers.ContentLength = pooled?.Length ?? reply.Body.Length;
        if (HttpMethods.IsHead(request.Method))
            return;
        PipeWriter body = features.GetRequiredFeature<IHttpResponseBodyFeature>().Writer;
        foreach (ReadOnlyMemory<byte> piece in pooled?.Pieces() ?? [reply.Body])
        {
            // The caller has gone.
            if (piece.Length > 0 && (await body.WriteAsync(piece)).IsCompleted)
                return;
        }
    }

    private async ValueTask<EndpointReply> FindAsync(IFeatureCollection features, IHttpRequestFeature request)
    {
        if (!_pages.TryGetValue(request.Path, out HttpEndpoint? page))
            return gateway is not null && request.Path == OpenApiDocument.Path ? OpenApiDocument.Answer(request.Method) : EndpointReply.NotFound;
        if (request.Headers.ContentLength > page.BodyBytesMax)
            return EndpointReply.TooLarge;
        CancellationToken gone = features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
        string query = request.QueryString.Length > 0 ? request.QueryString[1..] : "";
        return await page.Answer(new EndpointRequest(request.Method, request.Path, query, gone)
        {
            TakesGzip = TakesGzip(request.Headers),
            Tls = features.Get<TlsSession>(),
            Authorization = request.Headers.Authorization.ToString(),
        });
    }

    private static bool TakesGzip(IHeaderDictionary headers) =>
        headers.AcceptEncoding.Count > 0
        && StringWithQualityHeaderValue.TryParseList(headers.AcceptEncoding, out IList<StringWithQualityHeaderValue>? encodings)
        && encodings.Any(static encoding => encoding.Value == "gzip" && encoding.Quality is not 0);
}
