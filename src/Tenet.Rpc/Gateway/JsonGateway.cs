using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Tenet.Json;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>
/// Serves the method table as JSON over HTTP under <c>/v3/</c> (docs/spec/api.md, 4). The handlers are called directly, without a connection in
/// between.
/// </summary>
internal sealed class JsonGateway
{
    /// <summary>The common prefix of the gateway's paths.</summary>
    public const string Root = "/v3/";

    /// <summary>The minimum data rate for a body with a single message. Streams may be idle for any time.</summary>
    private static readonly MinDataRate BodyRateMin = new(bytesPerSecond: 240, gracePeriod: TimeSpan.FromMinutes(1));

    private readonly CallServices _services;
    private readonly FrozenDictionary<string, string> _methods = GatewayBindings.ByPath;
    private readonly ConcurrentDictionary<string, GatewayMethod> _made = new(StringComparer.Ordinal);

    public JsonGateway(CallServices services) => _services = services;

    /// <summary>Answers a request for a path below <see cref="Root"/>.</summary>
    public async Task AnswerAsync(IFeatureCollection features, string path)
    {
        // The HTTP server leaves escaped slashes in a path undecoded.
        path = path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        using GatewayAccount account = new(features);
        if (WebSocketGateway.IsAskedFor(features))
        {
            await WebSocketGateway.AnswerAsync(features, _services, account, exchange => RunAsync(path, exchange));
            return;
        }

        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        HttpReply reply = new(features);
        string method = request.Method;
        bool bodyIsTaken = TryOverrideMethod(request, ref method);
        if (Find(path) is not { } found || method != HttpMethods.Post)
        {
            await reply.RefuseAsync(_methods.ContainsKey(path) ? GatewayRefusals.MethodNotAllowed : GatewayRefusals.NotFound);
            return;
        }

        if (!found.IsDuplex && features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate && HttpProtocol.IsHttp11(request.Protocol))
            rate.MinDataRate = BodyRateMin;
        CancellationToken aborted = features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
        System.IO.Pipelines.PipeReader body = bodyIsTaken
            ? System.IO.Pipelines.PipeReader.Create(System.Buffers.ReadOnlySequence<byte>.Empty)
            : features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader;
        long? declaredBytes = found.IsDuplex || bodyIsTaken ? null : request.Headers.ContentLength;
        IPEndPoint? caller = CallerOf(features);
        GatewayMetadata metadata;
        try
        {
            metadata = GatewayMetadata.Of(request.Headers, caller?.Address);
        }
        catch (RefusalException refusal)
        {
            await reply.RefuseAsync(refusal.Error);
            return;
        }

        try
        {
            await found.AnswerAsync(new GatewayExchange(metadata, new GatewayBody(body, declaredBytes, _services, account), reply, caller, _services, account, aborted));
        }
        finally
        {
            await reply.CompleteAsync();
        }
    }

    public PageCalls CallsOf(IFeatureCollection features) => new(features, _services);

    public static IPEndPoint? CallerOf(IFeatureCollection features) =>
        features.Get<IHttpConnectionFeature>() is { RemoteIpAddress: { } address } connection ? new IPEndPoint(address, connection.RemotePort) : null;

    /// <summary>Gets the method of a path. It is created at its first request, because analysing its message types is expensive.</summary>
    private GatewayMethod? Find(string path)
    {
        if (!_methods.TryGetValue(path, out string? method))
            return null;
        return _made.GetOrAdd(method, static (method, handlers) =>
        {
            handlers.TryGet(method, out CallHandler? handler);
            return GatewayMethod.Of(GatewayBindings.Methods[method], handlers.MethodOf(method), handler);
        }, _services.Handlers);
    }

    private Task RunAsync(string path, GatewayExchange exchange) =>
        Find(path) is { } method ? method.AnswerAsync(exchange) : exchange.Reply.RefuseAsync(GatewayRefusals.NotFound).AsTask();

    /// <summary>
    /// Applies X-HTTP-Method-Override, with which a form can ask for a method that browsers cannot send. The body then counts as form fields, so
    /// nothing is left for a message.
    /// </summary>
    private static bool TryOverrideMethod(IHttpRequestFeature request, ref string method)
    {
        if (method != HttpMethods.Post
            || request.Headers.ContentType != "application/x-www-form-urlencoded"
            || request.Headers["X-HTTP-Method-Override"].ToString() is not { Length: > 0 } asked)
        {
            return false;
        }

        method = asked.ToUpperInvariant();
        return true;
    }
}
