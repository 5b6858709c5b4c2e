using System.Net;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Health;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;
using Tenet.Proxy.Calls;
using Tenet.Proxy.Tests.Support;
using Tenet.Rpc.Http;
using static Tenet.Proxy.Tests.Support.ProxyBed;

namespace Tenet.Proxy.Tests;

/// <summary>The proxy gives nothing to a caller whom the member refuses.</summary>
public sealed class ProxyAccessTests
{
    private const long Lease = 7;

    private static readonly Dictionary<string, MethodDescriptor> Described =
        new[] { RpcReflection.Descriptor, V3LockReflection.Descriptor, V3ElectionReflection.Descriptor, HealthCheckRequest.Descriptor.File }
            .SelectMany(static file => file.Services)
            .SelectMany(static service => service.Methods)
            .ToDictionary(static method => $"/{method.Service.FullName}/{method.Name}");

    [Theory]
    [InlineData("stranger")]
    [InlineData("user without the permission")]
    [InlineData("deleted user")]
    public async Task Every_call_that_the_member_refuses_is_refused_by_the_proxy(string who)
    {
        VirtualClock clock = new();
        await using ProxyBed bed = await StartAsync(options => options with { Clock = clock });
        await bed.Direct.UnaryAsync(LeaseMethods.LeaseGrant, new LeaseGrantRequest { ID = Lease, TTL = 600 }, CallOptions.None);
        await bed.Direct.UnaryAsync(KvMethods.Put, new PutRequest { Key = B("a"), Value = B("secret"), Lease = Lease }, CallOptions.None);

        // The cache, a shared renewal and a shared watch exist, and the proxy sees none of the changes of users.
        Assert.True(await IsAnsweredAsync(bed.Client, KvMethods.Range.Path, CallOptions.None));
        CallOptions[] users = await bed.EnableAuthAsync(bed.Direct);
        Assert.True(await IsAnsweredAsync(bed.Client, LeaseMethods.LeaseKeepAlive.Path, users[1]));
        await using WatchCaller watching = new(bed.Client, users[1]);
        Assert.False((await watching.WatchAsync("a")).Canceled);
        if (who == "deleted user")
            await bed.Direct.UnaryAsync(AuthMethods.UserDelete, new AuthUserDeleteRequest { Name = "alice" }, users[0]);
        clock.Advance(TimeSpan.FromSeconds(1));

        CallOptions caller = who switch { "stranger" => CallOptions.None, "deleted user" => users[1], _ => users[2] };
        List<string> refused = [];
        foreach (Method method in bed.Proxy.Methods)
        {
            if (await IsAnsweredAsync(bed.Direct, method.Path, caller))
                continue;
            refused.Add(method.Path);
            Assert.False(await IsAnsweredAsync(bed.Client, method.Path, caller), method.Path);
        }

        Assert.Superset(new HashSet<string> { KvMethods.Range.Path, WatchMethods.Watch.Path, LeaseMethods.LeaseKeepAlive.Path }, refused.ToHashSet());
    }

    [Fact]
    public async Task A_proxy_that_must_not_lend_its_certificate_serves_only_logins()
    {
        VirtualClock clock = new();
        await using ProxyBed bed = await StartAsync(options => options with { Clock = clock, RequiresLogin = true, MetricsUrl = "http://127.0.0.1:0" });
        await bed.Direct.UnaryAsync(LeaseMethods.LeaseGrant, new LeaseGrantRequest { ID = Lease, TTL = 600 }, CallOptions.None);
        CallOptions[] strangers = [CallOptions.None, new() { Metadata = [new("token", "invented.1")] }, new() { Metadata = [new("authorization", "")] }];
        await AllAreRefusedAsync(strangers);
        using HttpClient http = new();
        Assert.Equal(HttpStatusCode.Forbidden, (await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync(new Uri(bed.Proxy.Urls[0] + "/metrics")))).StatusCode);
        Assert.Contains("etcd_server_has_leader", await http.GetStringAsync(new Uri(bed.Proxy.Urls[1] + "/metrics")));

        await bed.EnableAuthAsync(bed.Direct);
        CallOptions alice = await bed.LoginAsync("alice");
        foreach (string path in (string[])[KvMethods.Put.Path, KvMethods.Range.Path, WatchMethods.Watch.Path])
            Assert.True(await IsAnsweredAsync(bed.Client, path, alice), path);
        await AllAreRefusedAsync(strangers);

        // Clients with a password log in after these two.
        Assert.Equal("etcdserver: user name is empty", (await Assert.ThrowsAnyAsync<CallException>(() => bed.ReadAsync("a"))).Message);
        await using WatchCaller expired = new(bed.Client, strangers[1]);
        CallException end = await Assert.ThrowsAnyAsync<CallException>(async () => await expired.ReadAsync());
        Assert.Equal((Protocol.Errors.StatusCode.Unavailable, "etcdserver: invalid auth token"), (end.Code, end.Message));

        await bed.Direct.UnaryAsync(AuthMethods.AuthDisable, new AuthDisableRequest(), await bed.LoginAsync("root"));
        await AllAreRefusedAsync(strangers);
        clock.Advance(TimeSpan.FromMinutes(1));
        await AllAreRefusedAsync([alice]);

        async Task AllAreRefusedAsync(CallOptions[] callers)
        {
            foreach (Method method in bed.Proxy.Methods.Where(static method => method.Service != "grpc.health.v1.Health"))
            {
                foreach (CallOptions caller in callers)
                    Assert.False(await IsAnsweredAsync(bed.Client, method.Path, caller), method.Path);
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_shared_watch_ends_for_all_its_watchers_when_their_right_is_withdrawn(bool deletesUser)
    {
        await using ProxyBed bed = await StartAsync();
        CallOptions[] users = await bed.EnableAuthAsync(bed.Direct);
        await using WatchCaller one = new(bed.Client, users[1]);
        await using WatchCaller other = new(bed.Client, users[1]);
        await using WatchCaller bob = new(bed.Client, users[2]);
        await one.WatchAsync("a");
        await other.WatchAsync("a");
        await bob.WatchAsync("b");
        Assert.Equal(2, bed.Proxy.WatchCount);

        if (deletesUser)
            await bed.Direct.UnaryAsync(AuthMethods.UserDelete, new AuthUserDeleteRequest { Name = "alice" }, users[0]);
        else
            await bed.Direct.UnaryAsync(AuthMethods.RoleRevokePermission, new AuthRoleRevokePermissionRequest { Role = "alice", Key = B("a") }, users[0]);

        foreach (WatchCaller watcher in new[] { one, other })
            Assert.Matches(deletesUser ? "^Unavailable .*invalid auth token" : "permission denied", await EndOfAsync(watcher));
        await bed.Direct.UnaryAsync(KvMethods.Put, new PutRequest { Key = B("b"), Value = B("1") }, users[2]);
        Assert.Equal(["1"], await bob.EventsAsync(1));

        static async Task<string> EndOfAsync(WatchCaller watcher)
        {
            try
            {
                return (await watcher.ReadAsync()).CancelReason;
            }
            catch (CallException ended)
            {
                return $"{ended.Code} {ended.Message}";
            }
        }
    }

    [Fact]
    public async Task A_keep_alive_stream_outlasts_its_token_but_not_its_user()
    {
        using TemporaryDirectory files = new();
        await File.WriteAllTextAsync(files["key"], "a key for tests");
        await using ProxyBed bed = await StartAsync(tokens: $"jwt,sign-method=HS256,priv-key={files["key"]},ttl=5s");
        await bed.Direct.UnaryAsync(LeaseMethods.LeaseGrant, new LeaseGrantRequest { ID = Lease, TTL = 600 }, CallOptions.None);
        CallOptions alice = (await bed.EnableAuthAsync())[1];
        await using IDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewals = bed.Client.Duplex(LeaseMethods.LeaseKeepAlive, alice);
        async Task<long?> RenewAsync()
        {
            await renewals.WriteAsync(new LeaseKeepAliveRequest { ID = Lease }, default);
            return (await renewals.ReadAsync(default))?.TTL;
        }

        Assert.Equal(600, await RenewAsync());
        await Eventually.TrueAsync("the token expires", async _ => !await IsAnsweredAsync(bed.Direct, KvMethods.Range.Path, alice));
        Assert.Equal(600, await RenewAsync());

        await bed.Direct.UnaryAsync(AuthMethods.UserDelete, new AuthUserDeleteRequest { Name = "alice" }, await bed.LoginAsync("root"));
        CallException end = await Assert.ThrowsAsync<CallException>(RenewAsync);
        Assert.Equal((Protocol.Errors.StatusCode.Unavailable, "etcdserver: invalid auth token"), (end.Code, end.Message));
    }

    [Fact]
    public async Task Every_page_refuses_a_foreign_origin_and_a_foreign_host()
    {
        await using ProxyBed bed = await StartAsync(static options =>
            options with { MetricsUrl = "http://127.0.0.1:0", MorePages = Hosting.ProfilePages.All, HostWhitelist = ["127.0.0.1"] });
        using HttpClient foreignPage = new() { DefaultRequestHeaders = { { "Origin", "http://other.example" } } };
        using HttpClient foreignHost = new() { DefaultRequestHeaders = { Host = "other.example" } };
        Assert.NotEmpty(bed.Proxy.Pages);
        foreach (HttpEndpoint page in bed.Proxy.Pages)
        {
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(foreignPage, bed.Proxy.Urls[0] + page.Path));
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(foreignPage, bed.Proxy.Urls[1] + page.Path));
            Assert.Equal(HttpStatusCode.MisdirectedRequest, await StatusAsync(foreignHost, bed.Proxy.Urls[0] + page.Path));
        }

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(foreignHost, bed.Proxy.Urls[1] + "/proxy/metrics"));

        static async Task<HttpStatusCode> StatusAsync(HttpClient http, string url)
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(url));
            return answer.StatusCode;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_members_metrics_name_keys_and_callers_only_by_the_flag(bool isSet)
    {
        await using ProxyBed bed = await StartAsync(options => options with { MetricsNames = isSet });
        await bed.PutAsync("/merger/plan", "v");
        using HttpClient http = new();
        await Eventually.TrueAsync("the member names the prefix", async _ => (await http.GetStringAsync(new Uri(bed.Member.Urls[0] + "/metrics"))).Contains("merger", StringComparison.Ordinal));
        string page = await http.GetStringAsync(new Uri(bed.Proxy.Urls[0] + "/metrics"));
        Assert.Equal((isSet, isSet), (page.Contains("merger", StringComparison.Ordinal), page.Contains("{caller=", StringComparison.Ordinal)));
        Assert.Contains("etcd_server_has_leader 1\n", page);
    }

    [Fact]
    public async Task The_proxys_address_is_told_while_no_member_answers()
    {
        await using ProxyBed bed = await StartAsync();
        bed.Probe.IsCutOff = true;
        Assert.Single((await bed.Client.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest(), CallOptions.None)).Members);
    }

    /// <summary>Makes a call of any kind, and tells whether it gets a message that is no refusal.</summary>
    private static async Task<bool> IsAnsweredAsync(Channel channel, string path, CallOptions caller)
    {
        using CancellationTokenSource limit = new(MaxWait);
        await using IDuplexCall<RawMessage, RawMessage> call = channel.Duplex(new ClientMethod<RawMessage, RawMessage>(path, RawCodec.Instance, RawCodec.Instance), caller, limit.Token);
        try
        {
            await call.WriteAsync(new RawMessage(RequestOf(Described[path].InputType).ToByteArray()), limit.Token);
            await call.CompleteAsync();
            RawMessage? answer = await call.ReadAsync(limit.Token);
            return answer is not null && !(path == WatchMethods.Watch.Path && WatchResponse.Parser.ParseFrom(answer.Bytes).Canceled);
        }
        catch (CallException) when (!limit.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>A request for the key a and the lease, as far as its type has such fields.</summary>
    private static IMessage RequestOf(MessageDescriptor type)
    {
        IMessage request = type.Parser.ParseFrom([]);
        foreach (FieldDescriptor field in type.Fields.InDeclarationOrder())
        {
            object? value = (field.Name, field.FieldType) switch
            {
                ("key" or "name", FieldType.Bytes) => B("a"),
                ("ID" or "lease", FieldType.Int64) => Lease,
                ("serializable" or "keys", FieldType.Bool) => true,
                ("create_request", _) => RequestOf(field.MessageType),
                _ => null,
            };
            if (value is not null)
                field.Accessor.SetValue(request, value);
        }

        return request;
    }
}
