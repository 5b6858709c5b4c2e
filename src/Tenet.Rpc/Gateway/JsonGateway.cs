using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>
/// The method table once more, as JSON over HTTP under <c>/v3/</c> (docs/spec/api.md, 4). The handlers are called in the process; there is no
/// connection in between.
/// </summary>
internal sealed class JsonGateway
{
    /// <summary>What the paths below this one are.</summary>
    public const string Root = "/v3/";

    /// <summary>A body of one message must go on arriving. Streams may be silent as long as they like.</summary>
    private static readonly MinDataRate BodyRateMin = new(bytesPerSecond: 240, gracePeriod: TimeSpan.FromMinutes(1));

    private static readonly EtcdError NotFound = new(StatusCode.NotFound, "Not Found");
    private static readonly EtcdError MethodNotAllowed = new(StatusCode.Unimplemented, "Method Not Allowed");

    private readonly CallServices _services;
    private readonly FrozenDictionary<string, string> _methods = GatewayBindings.All.ToFrozenDictionary(static binding => binding.Path, static binding => binding.Method, StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, GatewayMethod> _made = new(StringComparer.Ordinal);

    public JsonGateway(CallServices services) => _services = services;

    /// <summary>Answers a request for a path below <see cref="Root"/>.</summary>
    public async Task AnswerAsync(IFeatureCollection features, string path)
    {
        // What a server has left of a path for the sake of its slashes.
        path = path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        if (WebSocketGateway.IsAskedFor(features))
        {
            await WebSocketGateway.AnswerAsync(features, _services, exchange => RunAsync(path, exchange));
            return;
        }

        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        HttpReply reply = new(features);
        string method = request.Method;
        bool bodyIsTaken = TryOverrideMethod(request, ref method);
        if (Find(path) is not { } found || method != HttpMethods.Post)
        {
            await reply.RefuseAsync(_methods.ContainsKey(path) ? MethodNotAllowed : NotFound);
            return;
        }

        if (!found.IsDuplex && features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate && HttpProtocol.IsHttp11(request.Protocol))
            rate.MinDataRate = BodyRateMin;
        CancellationToken aborted = features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
        System.IO.Pipelines.PipeReader body = bodyIsTaken
            ? System.IO.Pipelines.PipeReader.Create(System.Buffers.ReadOnlySequence<byte>.Empty)
            : features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader;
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

        await found.RunAsync(new GatewayExchange(metadata, new GatewayBody(body, _services), reply, caller, _services, aborted));
    }

    public static IPEndPoint? CallerOf(IFeatureCollection features) =>
        features.Get<IHttpConnectionFeature>() is { RemoteIpAddress: { } address } connection ? new IPEndPoint(address, connection.RemotePort) : null;

    /// <summary>What a path is bound to; made for its first request, as it has much to learn of its messages.</summary>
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
        Find(path) is { } method ? method.RunAsync(exchange) : exchange.Reply.RefuseAsync(NotFound).AsTask();

    /// <summary>
    /// A form may name another method than its own, as browsers cannot. Looking for it takes the body as form fields, so that nothing is left for a
    /// message.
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
