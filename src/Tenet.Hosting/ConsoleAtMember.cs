using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Net;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Http;
using Tenet.Server;
using Tenet.State.Members;
using Tenet.Transport.Tls;
using Tenet.WebConsole;

namespace Tenet.Hosting;

/// <summary>The console on a member's client addresses.</summary>
internal sealed class ConsoleAtMember : IDisposable
{
    private static readonly HashSet<string> Forwarded = [.. Routes.Methods.Where(static route => route.IsForwarded).Select(static route => route.Json!)];

    private readonly ConsoleSite _site;
    private readonly string _name;
    private readonly Member _member;
    private readonly MetricRegistry _metrics;
    private readonly SampleRing _samples = new();
    private readonly ITimer _sampling;
    private readonly TlsSettings _tls;
    private readonly TrustWatch? _files;
    private readonly string _peerCaFile;
    private readonly ILog _log;
    private readonly Lazy<MemberCalls> _calls;

    /// <param name="mode">What the console may do.</param>
    /// <param name="name">The name of the cluster; empty for none.</param>
    /// <param name="member">The member.</param>
    /// <param name="metrics">Its metrics, for the charts.</param>
    /// <param name="listeners">The listeners, whose TLS settings other members are expected to share.</param>
    /// <param name="peerCaFile">The CA of the peers; empty for none.</param>
    /// <param name="log">Receives a line if a certificate cannot be read.</param>
    public ConsoleAtMember(ConsoleMode mode, string name, Member member, MetricRegistry metrics, ClientListeners listeners, string peerCaFile, ILog log)
    {
        _site = new ConsoleSite(mode, () => member.AuthenticationIsOn);
        _name = name;
        _member = member;
        _metrics = metrics;
        _tls = listeners.Tls;
        _files = listeners.Files;
        _peerCaFile = peerCaFile;
        _log = log;
        _calls = new Lazy<MemberCalls>(Connect);
        // The first sample is delayed, so that it does not compete with the member's start.
        _sampling = Guard.Timer(TimeProvider.System, Sample, TimeSpan.FromSeconds(1), SampleRing.Interval, log);
    }

    /// <summary>The member's <c>--max-request-bytes</c>.</summary>
    public required long RequestBytesMax { get; init; }

    /// <summary>The member's <c>--advertise-client-urls</c>.</summary>
    public required IReadOnlyList<string> OwnUrls { get; init; }

    /// <summary>
    /// True if a request may come from a console, whose users need a token. A member passes calls on with its own certificate, which may name root.
    /// Members of all versions send them without a User-Agent.
    /// </summary>
    public static bool MayHaveSent(IHeaderDictionary headers, string path) => headers.ContainsKey(ConsoleSite.Header) || (IsForwarded(path) && headers.UserAgent.Count == 0);

    /// <summary>Answers a request that is the console's; null for all others.</summary>
    public async ValueTask<EndpointReply?> AnswerAsync(IFeatureCollection features, string path)
    {
        IHttpRequestFeature request = features.GetRequiredFeature<IHttpRequestFeature>();
        IPAddress? caller = features.Get<IHttpConnectionFeature>()?.RemoteIpAddress;
        bool isFromPage = request.Headers.ContainsKey(ConsoleSite.Header);
        ConsoleReply? reply = _site.Answer(new ConsoleRequest(request.Method, path, request.Headers.Host.ToString(), caller is not null && IPAddress.IsLoopback(caller))
        {
            Query = request.QueryString,
            Accept = request.Headers.Accept.ToString(),
            IsFromPage = isFromPage,
        });
        if (reply is null && isFromPage)
            reply = await RefusalAsync(features, path);
        if (reply is null && isFromPage && ConsoleFiles.Serves(request.Method, path))
            return await FilesAtMember.AnswerAsync(features, path, _member.Engine.Memory.HeapBytes);
        if (reply is null && isFromPage && ConsoleUndo.Serves(request.Method, path))
            return UndoAtMember.Answer(features, path, ConsoleUndo.ForMember(_member.Engine.Memory.HeapBytes, RequestBytesMax));
        if (reply is null && isFromPage && path == ConsoleVerdict.Path)
            reply = ConsoleVerdict.Reply(await ReadBodyAsync(features, Routes.Others.Require(path).BodyBytesMax));
        if (reply is null && isFromPage && path == ConsoleAbout.Path)
            reply = ConsoleAbout.Reply(_name, "member", user: "");
        if (reply is null && isFromPage && path.StartsWith(ConsoleSite.Root, StringComparison.Ordinal))
            reply = path == ConsoleSite.Samples ? new ConsoleReply(200, "application/json", _samples.ToJson(), IsGzip: false) : await PassOnAsync(features, path);
        return reply is null
            ? null
            : new EndpointReply(reply.Status, reply.ContentType, reply.Body) { ContentEncoding = reply.IsGzip ? "gzip" : null, Headers = ConsoleSite.Headers };
    }

    public void Dispose()
    {
        _sampling.Dispose();
        if (_calls.IsValueCreated)
            _calls.Value.Dispose();
    }

    /// <summary>The names must match exactly, because the path is parsed again as a URL.</summary>
    private static bool IsForwarded(string call) => Forwarded.Contains(call);

    private async ValueTask<ConsoleReply?> RefusalAsync(IFeatureCollection features, string path)
    {
        string? token = features.GetRequiredFeature<IHttpRequestFeature>().Headers.Authorization.ToString() is { Length: > 0 } given ? given : null;
        CancellationToken gone = features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
        bool isQuery = ConsoleSite.IsRead(ConsoleSite.CallOf(path, out _));
        EtcdError? refusal = await _member.Gate.AdmitPageAsync(path, isQuery, token, features.GetRequiredFeature<ConnectionAccount>(), gone);
        return refusal is null ? null : ConsoleReply.Refusal(401, 16, refusal.Message);
    }

    private async Task<ConsoleReply> PassOnAsync(IFeatureCollection features, string path)
    {
        string call = ConsoleSite.CallOf(path, out string id);
        ClusterMember? member = _member.Members.FirstOrDefault(member => member.Id.ToString(CultureInfo.InvariantCulture) == id);
        if (member is null || !IsForwarded(call))
            return ConsoleReply.Refusal(404, 5, "There is no such member, or this call is not for other members.");
        if (await ReadBodyAsync(features, Routes.Others.Require(path).BodyBytesMax) is not { } json)
            return ConsoleReply.Refusal(413, 8, "The request is too large.");
        CancellationToken gone = features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
        string token = features.GetRequiredFeature<IHttpRequestFeature>().Headers.Authorization.ToString();
        bool needsTls = token.Length > 0 && OwnUrls.Count > 0 && OwnUrls.All(UsesTls);
        string[] urls = [.. member.ClientUrls.Where(url => !needsTls || UsesTls(url))];
        if (urls.Length == 0 && member.ClientUrls.Count > 0)
            return ConsoleReply.Refusal(400, 9, "That member has no client URL with TLS, so your login is not sent there. Give it one, or open its own console.");
        return await _calls.Value.SendAsync(urls, call, json, token, gone);
    }

    private static bool UsesTls(string url) => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase);

    /// <returns>Null if it is too large.</returns>
    private static async Task<byte[]?> ReadBodyAsync(IFeatureCollection features, int bytesMax)
    {
        if (features.GetRequiredFeature<IHttpRequestFeature>().Headers.ContentLength >= bytesMax)
            return null;
        PipeReader body = features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader;
        ReadResult read = await body.ReadAtLeastAsync(bytesMax);
        byte[]? json = read.Buffer.Length < bytesMax ? read.Buffer.ToArray() : null;
        body.AdvanceTo(read.Buffer.End);
        return json;
    }

    private void Sample()
    {
        ArrayBufferWriter<byte> page = new();
        _metrics.WriteText(page, SampleRing.Families);
        _samples.Add(page.WrittenSpan, DateTimeOffset.UtcNow);
    }

    private MemberCalls Connect()
    {
        TlsClient tls = _files is null ? new(_tls, _log) : new(_files);
        if (_tls.TrustedCaFile.Length > 0 || _peerCaFile.Length == 0)
            return new MemberCalls(Outgoing.Direct, host => tls.Options(host, SslApplicationProtocol.Http11));

        // Clusters with passwords have no CA for clients. Whoever has a certificate of the peers' CA is trusted with all data anyway.
        TlsClient peers = new(_tls with { TrustedCaFile = _peerCaFile }, _log);
        return new MemberCalls(Outgoing.Direct, host => TrustingEither(tls.Options(host, SslApplicationProtocol.Http11), peers.Options(host, SslApplicationProtocol.Http11)));
    }

    private static SslClientAuthenticationOptions TrustingEither(SslClientAuthenticationOptions options, SslClientAuthenticationOptions other)
    {
        RemoteCertificateValidationCallback usual = options.RemoteCertificateValidationCallback!;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            try
            {
                return other.RemoteCertificateValidationCallback!(sender, certificate, chain, errors);
            }
            catch (AuthenticationException)
            {
                return usual(sender, certificate, chain, errors);
            }
        };
        return options;
    }
}
