using System.Net;
using System.Net.Sockets;
using System.Text;
using DowngradeInfo = Tenet.State.Members.DowngradeInfo;
using Google.Protobuf;
using Tenet.Peer.Framing;
using Tenet.Peer.Serving;
using Tenet.Peer.Tests.Support;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Peer.Tests;

/// <summary>Status, headers and bodies of everything on the peer port (docs/spec/consensus.md, part 4).</summary>
public sealed class PageTests : IAsyncLifetime
{
    private const ulong Local = 0x22b68db6b66424ab;
    private const ulong Known = 0x83045cb001f95f46;
    private const ulong Gone = 0x7777;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private PeerNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await PeerNode.StartAsync(Local);
        ClusterView view = PeerNode.View((Local, _node.Url), (Known, "http://127.0.0.1:1")) with { Removed = [Gone] };
        _node.Member.Members = view;
        _node.Transport.Update(view);
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData("GET /members HTTP/1.1\r\nHost: fd00::1:2380\r\nUser-Agent: \u00ff\r\n", "200")]
    [InlineData("POST /members HTTP/1.0\r\n", "405")]
    public async Task A_head_that_Go_takes_is_taken(string head, string status)
    {
        using TcpClient client = new();
        await client.ConnectAsync(IPEndPoint.Parse(new Uri(_node.Url).Authority));
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(head + "\r\n"));
        using StreamReader answer = new(client.GetStream());
        Assert.StartsWith($"HTTP/1.1 {status} ", await answer.ReadLineAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "/", 404, "404 page not found\n", false)]
    [InlineData("GET", "/members/", 404, "404 page not found\n", false)]
    [InlineData("GET", "/raft/else", 404, "404 page not found\n", false)]
    [InlineData("POST", "/members", 405, "Method Not Allowed\n", false)]
    [InlineData("POST", "/members/standing", 405, "Method Not Allowed\n", false)]
    [InlineData("GET", "/members/database", 405, "Method Not Allowed\n", false)]
    [InlineData("POST", "/members/database?to=x", 400, "expected the parameters to and index, in hexadecimal\n", false)]
    [InlineData("GET", "/members/past", 405, "Method Not Allowed\n", false)]
    [InlineData("POST", "/version", 405, "Method Not Allowed\n", false)]
    [InlineData("POST", "/downgrade/enabled", 405, "Method Not Allowed\n", false)]
    [InlineData("POST", "/members/hashkv", 405, "Method Not Allowed\n", false)]
    [InlineData("GET", "/members/promote/1", 405, "Method Not Allowed\n", false)]
    [InlineData("GET", "/leases", 405, "Method Not Allowed\n", false)]
    [InlineData("GET", "/leases/internal", 405, "Method Not Allowed\n", false)]
    [InlineData("GET", "/raft", 405, "Method Not Allowed\n", false)]
    [InlineData("GET", "/raft/snapshot", 405, "Method Not Allowed\n", false)]
    [InlineData("POST", "/raft/stream/msgapp/83045cb001f95f46", 405, "Method Not Allowed\n", false)]
    [InlineData("GET", "/raft/stream/other/83045cb001f95f46", 404, "invalid path\n", true)]
    [InlineData("GET", "/raft/stream/msgapp/xyz", 404, "invalid from\n", true)]
    [InlineData("GET", "/raft/stream/msgapp/7777", 410, "removed member\n", true)]
    [InlineData("GET", "/raft/stream/message/8888", 404, "error sender not found\n", true)]
    [InlineData("GET", "/raft/stream/message/83045cb001f95f46", 412, "to field mismatch\n", true)]
    [InlineData("POST", "/members/promote/xyz", 404, "member xyz not found in cluster\n", false)]
    [InlineData("POST", "/members/promote/5", 404, "membership: ID not found\n", false)]
    public async Task Refusals_have_etcds_status_and_text(string method, string path, int status, string text, bool versions)
    {
        using HttpRequestMessage request = Request(method, path);
        request.Headers.Add("X-Raft-To", "1");
        using HttpResponseMessage response = await _http.SendAsync(request);
        Assert.Equal((status, text), ((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
        Assert.Equal("text/plain; charset=utf-8", response.Content.Headers.ContentType!.ToString());
        Assert.Equal("nosniff", response.Headers.GetValues("X-Content-Type-Options").Single());
        Assert.Equal(versions, response.Headers.Contains("X-Server-Version"));
        if (status == 405 && !path.StartsWith("/leases", StringComparison.Ordinal))
            Assert.Equal(method == "GET" ? "POST" : "GET", response.Content.Headers.Allow.Single());
        if (path.StartsWith("/leases", StringComparison.Ordinal))
            Assert.Empty(response.Content.Headers.Allow);
        if (versions || path.Contains("promote", StringComparison.Ordinal) && status != 405)
            Assert.Equal("732fe94bb7b7fb83", response.Headers.GetValues("X-Etcd-Cluster-Id").Single());
    }

    [Theory]
    [InlineData("/raft/stream/msgapp/83045cb001f95f46", "GET")]
    [InlineData("/raft", "POST")]
    [InlineData("/raft/snapshot", "POST")]
    public async Task An_incompatible_version_or_a_wrong_cluster_id_is_refused(string path, string method)
    {
        Assert.Equal((412, "incompatible version\n"), await SendAsync(Request(method, path, version: "3.4.23")));
        Assert.Equal((412, "incompatible version\n"), await SendAsync(Request(method, path, minCluster: "3.8.0")));
        Assert.Equal((412, "incompatible version\n"), await SendAsync(Request(method, path, version: null)));
        Assert.Equal((412, "cluster ID mismatch\n"), await SendAsync(Request(method, path, cluster: "1")));
        Assert.Equal((412, "cluster ID mismatch\n"), await SendAsync(Request(method, path, cluster: null)));
        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(Request(method, path, version: "three")));
        Assert.Empty(_node.Member.Received);
    }

    [Fact]
    public async Task A_message_is_taken_or_refused()
    {
        Message heartbeat = new Heartbeat(Local, Known, 2, 0, default);
        Assert.Equal((204, ""), await SendAsync(Request("POST", "/raft", body: RaftCodec.ToBytes(heartbeat))));
        Assert.Equal(heartbeat, Assert.Single(_node.Member.Received));
        Assert.Equal((400, "error unmarshalling raft message\n"), await SendAsync(Request("POST", "/raft", body: [0xff, 0xff])));
        _node.Member.Refusal = static _ => "cannot process message to mismatch member";
        using HttpResponseMessage refused = await _http.SendAsync(Request("POST", "/raft", body: RaftCodec.ToBytes(heartbeat)));
        Assert.Equal(HttpStatusCode.InternalServerError, refused.StatusCode);
        Assert.Equal("error processing raft message\n", await refused.Content.ReadAsStringAsync());
        Assert.True(refused.Headers.ConnectionClose);
        Assert.True(refused.Headers.TransferEncodingChunked);
    }

    [Fact]
    public async Task Posted_messages_share_a_bounded_memory_and_a_declared_excess_is_not_read()
    {
        await _node.DisposeAsync();
        _node = await PeerNode.StartAsync(Local, options: new PeerTransportOptions { PostedBytesMax = static () => 1 << 20, ReadTimeout = Eventually.Limit });
        (int, string) read = (400, "error unmarshalling raft message\n"), refused = (400, "error reading raft message\n");
        Task<(int, string)> PostLargeAsync() => SendAsync(Request("POST", "/raft", body: new byte[700_000]));

        using (TcpClient announced = await AnnouncePostAsync(2 << 20))
            Assert.Equal("HTTP/1.1 400 Bad Request", await new StreamReader(announced.GetStream()).ReadLineAsync().WaitAsync(Eventually.Limit / 2));
        Assert.Equal(
            (400, "failed to decode raft message (rafthttp: error limit exceeded)\n"),
            await SendAsync(Request("POST", "/raft/snapshot", body: [0, 0, 0, 0, 0, 0x20, 0, 0])));
        Assert.Equal(read, await PostLargeAsync());

        using (BodyMemory.Share other = _node.Transport.Bodies.Open())
        {
            await Eventually.TrueAsync("the last request has given its memory back", () => other.TryGrowTo(1 << 20));
            Assert.Equal(refused, await PostLargeAsync());
            Assert.Equal(read, await SendAsync(Request("POST", "/raft", body: new byte[1000])));
        }

        Assert.Equal(read, await PostLargeAsync());
    }

    [Fact]
    public async Task A_broken_snapshot_is_refused_and_leaves_nothing()
    {
        FrameBuffer vote = new();
        MessageFrameWriter.WriteTo(vote, new VoteRequest(Local, Known, 1, false, 0, 0, false));
        Assert.Equal((400, "failed to decode raft message (EOF)\n"), await SendAsync(Request("POST", "/raft/snapshot", body: [])));
        Assert.Equal((400, "failed to decode raft message (unexpected EOF)\n"), await SendAsync(Request("POST", "/raft/snapshot", body: [0, 0, 0, 0, 0, 0, 0, 9, 1])));
        Assert.Equal(
            (400, "failed to decode raft message (rafthttp: error limit exceeded)\n"),
            await SendAsync(Request("POST", "/raft/snapshot", body: [0, 0, 0, 0, 4, 0, 0, 1])));
        Assert.Equal((400, "wrong raft message type\n"), await SendAsync(Request("POST", "/raft/snapshot", body: vote.Written.ToArray())));
        Assert.Empty(_node.Member.Arrivals);
    }

    [Fact]
    public async Task Members_are_listed_as_etcd_lists_them()
    {
        _node.Member.Members = new ClusterView(
            [
                new(1, ["http://127.0.0.1:1"], true, "", []),
                new(ulong.MaxValue, ["http://127.0.0.1:2", "http://127.0.0.1:3"], false, "n2", ["http://127.0.0.1:4"]),
            ],
            [],
            null,
            DowngradeInfo.None);
        using HttpResponseMessage response = await _http.GetAsync(new Uri(_node.Url + "/members"));
        Assert.Equal("application/json", response.Content.Headers.ContentType!.ToString());
        Assert.Equal("732fe94bb7b7fb83", response.Headers.GetValues("X-Etcd-Cluster-Id").Single());
        Assert.Equal(
            "[{\"id\":1,\"peerURLs\":[\"http://127.0.0.1:1\"],\"isLearner\":true},"
            + "{\"id\":18446744073709551615,\"peerURLs\":[\"http://127.0.0.1:2\",\"http://127.0.0.1:3\"],\"name\":\"n2\",\"clientURLs\":[\"http://127.0.0.1:4\"]}]\n",
            await response.Content.ReadAsStringAsync());
        PeerMembership read = await _node.Transport.Client.GetMembersAsync(_node.Url, CancellationToken.None);
        Assert.Equal(FakeMember.Cluster, read.ClusterId);
        Assert.Equal([1, ulong.MaxValue], read.Members.Select(static member => member.Id));
        Assert.True(read.Members[0].IsLearner);
    }

    [Fact]
    public async Task The_revisions_of_a_sent_database_are_told_and_read()
    {
        foreach (HistoryRange? sent in new HistoryRange?[] { null, new(-1, 1), new(7, long.MaxValue) })
        {
            _node.Member.Sent = sent;
            Assert.Equal(sent, (await _node.Transport.Client.GetStandingAsync(_node.Url, asker: null, CancellationToken.None)).Sent);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stall_is_told_and_read(bool isStalled)
    {
        _node.Member.IsStalled = isStalled;
        Assert.Equal(isStalled, (await _node.Transport.Client.GetStandingAsync(_node.Url, asker: null, CancellationToken.None)).IsStalled);
    }

    [Fact]
    public async Task Versions_are_told_and_read()
    {
        Assert.Equal((200, "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"3.5.0\",\"storage\":\"unknown\"}"), await SendAsync(Request("GET", "/version")));
        PeerVersions versions = await _node.Transport.Client.GetVersionsAsync(_node.Url, CancellationToken.None);
        Assert.Equal((new Version(3, 7, 1), new Version(3, 5, 0)), (versions.Server, versions.Cluster));
        _node.Member.Members = _node.Member.Members with { ClusterVersion = null };
        _node.Member.StorageVersion = "3.6.0";
        Assert.Equal((200, "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"not_decided\",\"storage\":\"3.6.0\"}"), await SendAsync(Request("GET", "/version")));
        Assert.Null((await _node.Transport.Client.GetVersionsAsync(_node.Url, CancellationToken.None)).Cluster);
    }

    [Fact]
    public async Task Hashes_are_told_and_read()
    {
        _node.Member.Hash = static revision => revision switch
        {
            1 => throw EtcdErrors.Compacted.ToException(),
            9 => throw EtcdErrors.FutureRevision.ToException(),
            _ => new PeerHash(2331868686, -1, 132, revision),
        };
        Assert.Equal(
            (200, "{\"header\":{\"revision\":132},\"hash\":2331868686,\"compact_revision\":-1}"),
            await SendAsync(Request("GET", "/members/hashkv", body: "{\"revision\":0}"u8.ToArray())));
        Assert.Equal((400, "error unmarshalling request\n"), await SendAsync(Request("GET", "/members/hashkv", body: "{"u8.ToArray())));
        Assert.Equal((400, "error unmarshalling request\n"), await SendAsync(Request("GET", "/members/hashkv", body: """{"\ud83d":0}"""u8.ToArray())));
        Assert.Equal((400, "mvcc: required revision has been compacted\n"), await SendAsync(Request("GET", "/members/hashkv", body: "{\"revision\":1}"u8.ToArray())));
        Assert.Equal((400, "mvcc: required revision is a future revision\n"), await SendAsync(Request("GET", "/members/hashkv", body: "{\"revision\":9}"u8.ToArray())));
        Assert.Equal((412, "cluster ID mismatch\n"), await SendAsync(Request("GET", "/members/hashkv", cluster: "1", body: "{\"revision\":0}"u8.ToArray())));

        IPeerClient client = _node.Transport.Client;
        Assert.Equal(new PeerHash(2331868686, -1, 132, 5), await client.GetHashKvAsync(_node.Url, FakeMember.Cluster, 5, CancellationToken.None));
        RefusalException compacted = await Assert.ThrowsAsync<RefusalException>(() => client.GetHashKvAsync(_node.Url, FakeMember.Cluster, 1, CancellationToken.None));
        Assert.Equal(EtcdErrors.Compacted, compacted.Error);
        await Assert.ThrowsAsync<PeerRequestException>(() => client.GetHashKvAsync(_node.Url, 1, 0, CancellationToken.None));
    }

    [Fact]
    public async Task Leases_are_renewed_and_looked_up()
    {
        long id = 0x669740b9ef9bf204;
        _node.Member.Renew = lease => lease == id ? 60 : lease == 3 ? throw EtcdErrors.NotLeader.ToException() : 0;
        _node.Member.Lease = request => request.ID == id ? new LeaseTimeToLiveResponse { ID = id, TTL = 59, GrantedTTL = 60 } : null;
        (int status, byte[] body) = await PostAsync("/leases", new LeaseKeepAliveRequest { ID = id }.ToByteArray());
        Assert.Equal(200, status);
        Assert.Equal(new LeaseKeepAliveResponse { ID = id, TTL = 60 }.ToByteArray(), body);
        (status, body) = await PostAsync("/leases/internal", [0x0a, 0x0c, .. new LeaseTimeToLiveRequest { ID = id, Keys = true }.ToByteArray()]);
        Assert.Equal(200, status);
        Assert.Equal([0x0a, (byte)(body.Length - 2), 0x0a, 0x00], body[..4]);
        Assert.Equal((400, "error unmarshalling request\n"), Text(await PostAsync("/leases", [0xff])));
        Assert.Equal((404, "lease not found\n"), Text(await PostAsync("/leases", new LeaseKeepAliveRequest { ID = 1 }.ToByteArray())));
        Assert.Equal((400, "not a primary lessor\n"), Text(await PostAsync("/leases", new LeaseKeepAliveRequest { ID = 3 }.ToByteArray())));
        Assert.Equal((413, "request body too large\n"), Text(await PostAsync("/leases", new byte[65 * 1024])));
        await Assert.ThrowsAsync<HttpRequestException>(() => PostAsync("/leases/internal", []));

        IPeerClient client = _node.Transport.Client;
        Assert.Equal(60, await client.RenewLeaseAsync(_node.Url, id, CancellationToken.None));
        Assert.Equal(59, (await client.GetLeaseAsync(_node.Url, new LeaseTimeToLiveRequest { ID = id }, CancellationToken.None)).TTL);
        RefusalException unknown = await Assert.ThrowsAsync<RefusalException>(() => client.RenewLeaseAsync(_node.Url, 1, CancellationToken.None));
        Assert.Equal(EtcdErrors.LeaseNotFound, unknown.Error);
        await Assert.ThrowsAsync<PeerRequestException>(() => client.RenewLeaseAsync(_node.Url, 3, CancellationToken.None));
    }

    [Fact]
    public async Task A_promotion_passes_on_what_the_leader_says()
    {
        _node.Member.Promote = id => id switch
        {
            1 => throw EtcdErrors.MemberNotLearner.ToException(),
            2 => throw EtcdErrors.LearnerNotReady.ToException(),
            3 => throw EtcdErrors.NoLeader.ToException(),
            4 => [new(4, ["http://127.0.0.1:1"], false, "n4", [])],
            _ => throw EtcdErrors.MemberNotFound.ToException(),
        };
        Assert.Equal((412, "membership: can only promote a learner member\n"), await SendAsync(Request("POST", "/members/promote/1", body: [])));
        Assert.Equal((412, "etcdserver: can only promote a learner member which is in sync with leader\n"), await SendAsync(Request("POST", "/members/promote/2", body: [])));
        Assert.Equal((500, "{\"message\":\"Internal Server Error\"}"), await SendAsync(Request("POST", "/members/promote/3", body: [])));
        Assert.Equal((200, "[{\"id\":4,\"peerURLs\":[\"http://127.0.0.1:1\"],\"name\":\"n4\"}]\n"), await SendAsync(Request("POST", "/members/promote/4", body: [])));

        IPeerClient client = _node.Transport.Client;
        Assert.Equal(EtcdErrors.MemberNotLearner, (await Assert.ThrowsAsync<RefusalException>(() => client.PromoteAsync(_node.Url, 1, null, CancellationToken.None))).Error);
        Assert.Equal(EtcdErrors.LearnerNotReady, (await Assert.ThrowsAsync<RefusalException>(() => client.PromoteAsync(_node.Url, 2, null, CancellationToken.None))).Error);
        Assert.Equal(EtcdErrors.MemberNotFound, (await Assert.ThrowsAsync<RefusalException>(() => client.PromoteAsync(_node.Url, 5, null, CancellationToken.None))).Error);
        Assert.Equal(4ul, (await client.PromoteAsync(_node.Url, 4, "token", CancellationToken.None)).Single().Id);
    }

    [Fact]
    public async Task A_member_that_lost_its_data_is_replaced_or_hears_why_not()
    {
        IPeerClient client = _node.Transport.Client;
        LostMember lost = new(3, 9, ["http://127.0.0.1:1", "http://127.0.0.1:2"], true);
        LostMember? asked = null;
        _node.Member.Replace = request =>
        {
            asked = request;
            return new PeerReplacement(4, 0, [new(4, request.PeerUrls, false, "", []), new(5, ["http://127.0.0.1:3"], true, "n5", ["http://c"])]);
        };
        PeerReplacement replacement = await client.ReplaceAsync(_node.Url, lost, CancellationToken.None);
        Assert.Equal((3UL, 9UL, true, "http://127.0.0.1:2"), (asked!.Id, asked.ClusterId, asked.WasAsked, asked.PeerUrls[1]));
        Assert.Equal((4UL, _node.Member.ClusterId, lost.PeerUrls[1]), (replacement.MemberId, replacement.ClusterId, replacement.Members[0].PeerUrls[1]));
        Assert.Equal((5UL, true, "n5"), (replacement.Members[1].Id, replacement.Members[1].IsLearner, replacement.Members[1].Name));

        async Task<EtcdError> RefusalAsync() => (await Assert.ThrowsAsync<RefusalException>(() => client.ReplaceAsync(_node.Url, lost, CancellationToken.None))).Error;
        _node.Member.Replace = static _ => throw EtcdErrors.MemberNotFound.ToException();
        Assert.Equal(EtcdErrors.MemberNotFound, await RefusalAsync());
        _node.Member.Replace = static _ => throw new EtcdError(StatusCode.FailedPrecondition, "it runs").ToException();
        Assert.Equal(new EtcdError(StatusCode.FailedPrecondition, "it runs"), await RefusalAsync());
        _node.Member.Replace = static _ => throw EtcdErrors.Timeout.ToException();
        await Assert.ThrowsAsync<PeerRequestException>(() => client.ReplaceAsync(_node.Url, lost, CancellationToken.None));
        foreach (string body in new[] { "", "[]", "{}", "{\"id\":\"x\"}", "{\"id\":1,\"clusterID\":9,\"peerURLs\":[],\"wasAsked\":false}", "{\"id\":1,\"clusterID\":9,\"peerURLs\":[\"ftp://x\"],\"wasAsked\":false}" })
            Assert.Equal((400, "error unmarshalling request\n"), Text(await PostAsync("/members/replace", Encoding.UTF8.GetBytes(body))));
    }

    [Fact]
    public async Task The_downgrade_page_returns_the_status_or_the_error_of_the_read()
    {
        Assert.Equal((200, "false"), await SendAsync(Request("GET", "/downgrade/enabled")));
        _node.Member.Downgrade = static () => true;
        Assert.True(await _node.Transport.Client.IsDowngradeEnabledAsync(_node.Url, CancellationToken.None));
        _node.Member.Downgrade = static () => throw EtcdErrors.Timeout.ToException();
        Assert.Equal((500, "failed linearized read: etcdserver: request timed out\n"), await SendAsync(Request("GET", "/downgrade/enabled")));
    }

    /// <summary>A process that ends resets the connections that it has not accepted yet. The reset may meet any step of the request.</summary>
    [Fact]
    public async Task A_peer_that_resets_new_connections_is_an_ordinary_failure()
    {
        using Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        using CancellationTokenSource done = new();
        Task resetting = Task.Run(async () =>
        {
            while (true)
            {
                using Socket accepted = await listener.AcceptAsync(done.Token);
                accepted.LingerState = new LingerOption(enable: true, seconds: 0);
            }
        });

        for (int attempt = 0; attempt < 2000; attempt++)
            await Assert.ThrowsAsync<PeerRequestException>(() => _node.Transport.Client.GetVersionsAsync($"http://{listener.LocalEndPoint}", CancellationToken.None));

        await done.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => resetting);
    }

    [Fact]
    public async Task Probes_are_answered_before_the_member_is_there()
    {
        await using PeerNode early = await PeerNode.StartAsync(5, withMember: false);
        Assert.StartsWith("{\"OK\":true,\"Now\":\"", await _http.GetStringAsync(new Uri(early.Url + "/raft/probing")));
        await Assert.ThrowsAsync<HttpRequestException>(() => _http.GetStringAsync(new Uri(early.Url + "/members")));
        early.Transport.Start(early.Member);
        Assert.Equal("[]\n", await _http.GetStringAsync(new Uri(early.Url + "/members")));
    }

    private static (int Status, string Text) Text((int Status, byte[] Body) answer) => (answer.Status, Encoding.UTF8.GetString(answer.Body));

    private async Task<(int Status, byte[] Body)> PostAsync(string path, byte[] body)
    {
        using HttpResponseMessage response = await _http.PostAsync(new Uri(_node.Url + path), new ByteArrayContent(body));
        return ((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync());
    }

    private async Task<TcpClient> AnnouncePostAsync(int bytes)
    {
        TcpClient connection = new();
        await connection.ConnectAsync(IPAddress.Loopback, new Uri(_node.Url).Port);
        string cluster = "X-Server-Version: 3.5.30\r\nX-Min-Cluster-Version: 3.0.0\r\nX-Etcd-Cluster-ID: 732fe94bb7b7fb83";
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"POST /raft HTTP/1.1\r\nHost: x\r\n{cluster}\r\nContent-Length: {bytes}\r\n\r\n"));
        return connection;
    }

    private async Task<(int Status, string Text)> SendAsync(HttpRequestMessage request)
    {
        using (request)
        using (HttpResponseMessage response = await _http.SendAsync(request))
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private HttpRequestMessage Request(
        string method, string path, string? version = "3.5.30", string? minCluster = "3.0.0", string? cluster = "732fe94bb7b7fb83", byte[]? body = null)
    {
        HttpRequestMessage request = new(new HttpMethod(method), _node.Url + path);
        if (version is not null)
            request.Headers.TryAddWithoutValidation("X-Server-Version", version);
        if (minCluster is not null)
            request.Headers.TryAddWithoutValidation("X-Min-Cluster-Version", minCluster);
        if (cluster is not null)
            request.Headers.TryAddWithoutValidation("X-Etcd-Cluster-ID", cluster);
        if (body is not null)
            request.Content = new ByteArrayContent(body);
        return request;
    }
}
