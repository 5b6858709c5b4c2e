using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Foundation.Net;
using Tenet.Foundation.Text;
using Tenet.Peer.Sending;
using Tenet.Peer.Serving;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Leasepb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Errors;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Peer;

/// <summary>Sends requests to members at their peer URLs (docs/spec/consensus.md, 4.8 and 4.9).</summary>
internal sealed class PeerClient(HttpMessageInvoker requests) : IPeerClient
{
    /// <summary>The maximum size of a response in bytes.</summary>
    private const int AnswerBytesMax = 100 << 20;

    public async Task<PeerMembership> GetMembersAsync(string url, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, Of(url, "/members"));
        Answer answer = await AskAsync(request, cancellation);
        Expect(answer, HttpStatusCode.OK);
        if (!HexId.TryParse(answer.ClusterId, out ulong clusterId))
            throw new PeerRequestException($"{answer.Url}: the answer names no cluster");
        return new PeerMembership(clusterId, ReadMembers(answer));
    }

    public async Task<PeerVersions> GetVersionsAsync(string url, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, Of(url, "/version"));
        Answer answer = await AskAsync(request, cancellation);
        Expect(answer, HttpStatusCode.OK);
        return Read(answer, static root =>
        {
            if (!PeerVersion.TryParse(root.GetProperty("etcdserver").GetString(), out Version server))
                throw new FormatException("no version");
            string cluster = root.TryGetProperty("etcdcluster", out JsonElement text) ? text.GetString() ?? "" : "";
            return new PeerVersions(server, cluster.Length > 0 && PeerVersion.TryParse(cluster, out Version decided) ? decided : null);
        });
    }

    public async Task<bool> IsDowngradeEnabledAsync(string url, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, Of(url, "/downgrade/enabled"));
        Answer answer = await AskAsync(request, cancellation);
        Expect(answer, HttpStatusCode.OK);
        return bool.TryParse(answer.Text, out bool enabled) ? enabled : throw Unusable(answer);
    }

    public async Task<PeerHash> GetHashKvAsync(string url, ulong clusterId, long revision, CancellationToken cancellation)
    {
        string body = string.Create(CultureInfo.InvariantCulture, $"{{\"revision\":{revision}}}");
        using HttpRequestMessage request = new(HttpMethod.Get, Of(url, "/members/hashkv"))
        {
            Content = new StringContent(body, new MediaTypeHeaderValue("application/json")),
        };
        request.Headers.TryAddWithoutValidation(PeerHeaders.ClusterId, HexId.Text(clusterId));
        Answer answer = await AskAsync(request, cancellation);
        if (answer.Status == HttpStatusCode.BadRequest && answer.Text.Contains("required revision has been compacted", StringComparison.Ordinal))
            throw EtcdErrors.Compacted.ToException();
        if (answer.Status == HttpStatusCode.BadRequest && answer.Text.Contains("required revision is a future revision", StringComparison.Ordinal))
            throw EtcdErrors.FutureRevision.ToException();
        Expect(answer, HttpStatusCode.OK);
        return Read(answer, static root => new PeerHash(
            root.TryGetProperty("hash", out JsonElement hash) ? hash.GetUInt32() : 0,
            Number(root, "compact_revision"),
            root.TryGetProperty("header", out JsonElement header) ? Number(header, "revision") : 0,
            Number(root, "hash_revision")));
    }

    public async Task<long> RenewLeaseAsync(string url, long id, CancellationToken cancellation)
    {
        Answer answer = await AskAboutLeaseAsync(Of(url, "/leases"), new LeaseKeepAliveRequest { ID = id }, cancellation);
        return Parse(answer, LeaseKeepAliveResponse.Parser).TTL;
    }

    public async Task<LeaseTimeToLiveResponse> GetLeaseAsync(string url, LeaseTimeToLiveRequest request, CancellationToken cancellation)
    {
        Answer answer = await AskAboutLeaseAsync(Of(url, "/leases/internal"), new LeaseInternalRequest { LeaseTimeToLiveRequest = request }, cancellation);
        return Parse(answer, LeaseInternalResponse.Parser).LeaseTimeToLiveResponse ?? throw Unusable(answer);
    }

    public async Task<IReadOnlyList<ClusterMember>> PromoteAsync(string url, ulong id, string? token, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, Of(url, string.Create(CultureInfo.InvariantCulture, $"/members/promote/{id}")));
        request.Content = new ByteArrayContent([]);
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", token);
        Answer answer = await AskAsync(request, cancellation);
        switch (answer.Status)
        {
            case HttpStatusCode.RequestTimeout:
                throw EtcdErrors.Timeout.ToException();
            case HttpStatusCode.PreconditionFailed when answer.Text.Contains("in sync with leader", StringComparison.Ordinal):
                throw EtcdErrors.LearnerNotReady.ToException();
            case HttpStatusCode.PreconditionFailed when answer.Text.Contains("can only promote a learner member", StringComparison.Ordinal):
                throw EtcdErrors.MemberNotLearner.ToException();
            case HttpStatusCode.PreconditionFailed when answer.Text.Contains(MemberErrors.IsStandby.Message, StringComparison.Ordinal):
                throw MemberErrors.IsStandby.ToException();
            case HttpStatusCode.NotFound:
                throw EtcdErrors.MemberNotFound.ToException();
            case HttpStatusCode.OK:
                return ReadMembers(answer);
            default:
                throw new PeerRequestException($"member promote: unknown error({answer.Text.TrimEnd('\n')})");
        }
    }

    public async Task<PeerReplacement> ReplaceAsync(string url, LostMember lost, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, Of(url, ReplacementPage.Path)) { Content = new ByteArrayContent(ReplacementPage.Write(lost)) };
        Answer answer = await AskAsync(request, cancellation);
        switch (answer.Status)
        {
            case HttpStatusCode.NotFound when answer.Text.TrimEnd('\n') == ReplacementPage.NotFound:
                throw EtcdErrors.MemberNotFound.ToException();
            case HttpStatusCode.NotFound:
                throw new NotSupportedException($"{answer.Url}: members of etcd cannot replace a member");
            case HttpStatusCode.PreconditionFailed:
                throw PeerErrors.ReplacementPostponed(answer.Text.TrimEnd('\n')).ToException();
            case HttpStatusCode.Conflict:
                throw PeerErrors.ReplacementConflicts(answer.Text.TrimEnd('\n')).ToException();
        }

        Expect(answer, HttpStatusCode.OK);
        if (!HexId.TryParse(answer.ClusterId, out ulong clusterId))
            throw new PeerRequestException($"{answer.Url}: the answer names no cluster");
        return Read(answer, root => new PeerReplacement(root.GetProperty("id").GetUInt64(), clusterId, ReadMembers(root.GetProperty("members"))));
    }

    public async Task<PeerStanding> GetStandingAsync(string url, HealingPeer? asker, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, new Uri(Of(url, StandingPages.StandingPath), StandingPages.StandingQuery(asker)));
        Answer answer = await AskAsync(request, cancellation);
        if (answer.Status != HttpStatusCode.NotFound)
        {
            Expect(answer, HttpStatusCode.OK);
            return Read(answer, StandingPages.Read);
        }

        // An older Tenet knows the path for replacements, and refuses only the method.
        using HttpRequestMessage probe = new(HttpMethod.Get, Of(url, ReplacementPage.Path));
        bool isTenet = (await AskAsync(probe, cancellation)).Status == HttpStatusCode.MethodNotAllowed;
        return PeerStanding.Of(await GetMembersAsync(url, cancellation), isTenet ? PeerKind.OlderTenet : PeerKind.Etcd);
    }

    public async Task RequestDatabaseAsync(string url, ulong memberId, ulong index, CancellationToken cancellation)
    {
        Uri target = new(Of(url, StandingPages.DatabasePath), StandingPages.DatabaseQuery(memberId, index));
        using HttpRequestMessage request = new(HttpMethod.Post, target) { Content = new ByteArrayContent([]) };
        Expect(await AskAsync(request, cancellation), HttpStatusCode.Accepted);
    }

    public async Task<PeerPastResponse> GetPastAsync(string url, PeerPastRequest request, CancellationToken cancellation)
    {
        Answer answer = await PostAsync(Of(url, PastPage.Path), request, cancellation);
        Expect(answer, HttpStatusCode.OK);
        PeerPastResponse response = Parse(answer, PeerPastResponse.Parser);
        return response.Records.Count == request.Revisions.Count ? response : throw new PeerRequestException($"{answer.Url}: the answer is about other revisions");
    }

    private async Task<Answer> PostAsync(Uri url, IMessage message, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, url) { Content = new ByteArrayContent(message.ToByteArray()) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/protobuf");
        return await AskAsync(request, cancellation);
    }

    private async Task<Answer> AskAboutLeaseAsync(Uri url, IMessage message, CancellationToken cancellation)
    {
        Answer answer = await PostAsync(url, message, cancellation);
        if (answer.Status == HttpStatusCode.NotFound)
            throw EtcdErrors.LeaseNotFound.ToException();
        if (answer.Status != HttpStatusCode.OK)
            throw new PeerRequestException($"lease: unknown error({answer.Text.TrimEnd('\n')})");
        return answer;
    }

    private async Task<Answer> AskAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        // HttpClient may change the URL of the request.
        Uri url = request.RequestUri!;
        try
        {
            using HttpResponseMessage response = await requests.SendAsync(request, cancellation);
            byte[] body = await PeerAnswer.BytesAsync(response, AnswerBytesMax, cancellation);
            return new Answer(url, response.StatusCode, PeerHeaders.Find(response, PeerHeaders.ClusterId), body);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            bool isUnsent = failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError };
            throw new PeerRequestException($"{url}: {FailedCall.Describe(failure, url.OriginalString)}", failure) { IsUnsent = isUnsent };
        }
        catch (OperationCanceledException failure) when (failure.InnerException is TimeoutException && !cancellation.IsCancellationRequested)
        {
            // The connect timeout has expired.
            throw new PeerRequestException($"{url}: {FailedCall.Describe(failure, url.OriginalString)}", failure) { IsUnsent = true };
        }
    }

    private static Uri Of(string url, string path) =>
        PeerConnections.Target(url, path) ?? throw new PeerRequestException($"{url} cannot be asked: it is no URL of a peer");

    private static void Expect(Answer answer, HttpStatusCode status)
    {
        if (answer.Status != status)
            throw new PeerRequestException($"{answer.Url}: status {(int)answer.Status}: {answer.Text.TrimEnd('\n')}");
    }

    private static List<ClusterMember> ReadMembers(Answer answer) => Read(answer, ReadMembers);

    private static List<ClusterMember> ReadMembers(JsonElement members) => [.. members.EnumerateArray().Select(StandingPages.ReadMember)];

    private static T Read<T>(Answer answer, Func<JsonElement, T> read)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(answer.Body);
            return read(document.RootElement);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or FormatException or KeyNotFoundException or Foundation.CorruptionException)
        {
            throw Unusable(answer, failure);
        }
    }

    private static T Parse<T>(Answer answer, MessageParser<T> parser)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseChecked(answer.Body);
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw Unusable(answer, failure);
        }
    }

    private static long Number(JsonElement element, string name) => element.TryGetProperty(name, out JsonElement value) ? value.GetInt64() : 0;

    private static PeerRequestException Unusable(Answer answer, Exception? why = null) => new($"{answer.Url}: the answer makes no sense: {why?.Message ?? answer.Text}", why);

    private sealed record Answer(Uri Url, HttpStatusCode Status, string? ClusterId, byte[] Body)
    {
        public string Text => System.Text.Encoding.UTF8.GetString(Body);
    }
}
