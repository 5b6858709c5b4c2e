using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3lockpb;
using static Tenet.Hosting.Tests.Access.GuardedMember;

namespace Tenet.Hosting.Tests.Access;

/// <summary>What is withdrawn ends, and nothing else does.</summary>
public sealed class WithdrawalTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("1h")]
    public async Task A_revoked_permission_cancels_its_watchers_before_the_next_write_and_no_others(string? jwt)
    {
        await using GuardedMember member = await WithUsersAsync(jwt);
        using GrpcStream watch = await member.WatchAsync(await member.LogInAsync("app"), "app/key", "shared/key");

        await member.AdminAsync(Routes.RoleRevokePermission, new AuthRoleRevokePermissionRequest { Role = "app", Key = Bytes("app/"), RangeEnd = Bytes("app0") });
        await member.PutAsync("app/key");
        await member.PutAsync("shared/key");

        Assert.True(await watch.ReadAsync<WatchResponse>() is
        {
            WatchId: 0, Canceled: true, Events.Count: 0, CancelReason: "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
        });
        Assert.Equal("shared/key", await NextKeyAsync(watch));
        await member.LineAsync("\"user\":\"app\"", "Watch/Watch", "\"denied\"", "app/key");
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData("1h", false)]
    [InlineData("1h", true)]
    public async Task A_new_password_or_a_deletion_ends_the_streams_and_locks_of_that_user_alone(string? jwt, bool deletes)
    {
        await using GuardedMember member = await WithUsersAsync(jwt);
        await member.AddUserAsync("other", "app");
        (string app, string other) = (await member.LogInAsync("app"), await member.LogInAsync("other"));
        using GrpcStream watch = await member.WatchAsync(app, "app/key");
        using GrpcStream kept = await member.WatchAsync(other, "app/key");
        (await member.CallAsync(Routes.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 600 }, app)).IsOk();
        using GrpcStream renewals = await member.Grpc.OpenAsync(Routes.LeaseKeepAlive.Path, As(app));
        await renewals.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
        Assert.Equal(600, (await renewals.ReadAsync<LeaseKeepAliveResponse>())!.TTL);
        (await member.CallAsync(Routes.Lock, new LockRequest { Name = Bytes("app/lock") }, other)).IsOk();
        Task<GrpcResult> locking = member.CallAsync(Routes.Lock, new LockRequest { Name = Bytes("app/lock"), Lease = 7 }, app);

        // Its key appears before its transaction is answered. A call that is ended in between is told of a lost answer instead.
        await Eventually.TrueAsync("the lock watches its holder", () => member.Running.Member.Engine.Data.Watches.Statistics.Watchers == 3);

        await (deletes
            ? member.AdminAsync(Routes.UserDelete, new AuthUserDeleteRequest { Name = "app" })
            : member.AdminAsync(Routes.UserChangePassword, new AuthUserChangePasswordRequest { Name = "app", Password = "new" }));
        await member.PutAsync("app/key");

        foreach (GrpcResult ended in await Task.WhenAll(watch.EndAsync(), renewals.EndAsync(), locking))
        {
            Assert.Equal((StatusCode.Unavailable, "etcdserver: invalid auth token"), (ended.Code, ended.Message));
            Assert.Empty(ended.Body);
        }

        Assert.Equal("app/key", await NextKeyAsync(kept));
    }

    [Fact]
    public async Task A_snapshot_under_way_ends_when_its_user_loses_the_role_root()
    {
        await using GuardedMember member = await WithUsersAsync(jwt: null);
        await member.AddUserAsync("backup", "root");
        for (int i = 0; i < 8; i++)
            await member.PutAsync($"large/{i}", new string('v', 1_000_000));
        using GrpcStream snapshot = await member.Grpc.OpenAsync(Routes.Snapshot.Path, As(await member.LogInAsync("backup")));
        await snapshot.SendAsync(new SnapshotRequest());
        snapshot.CloseRequests();
        Assert.True((await snapshot.ReadAsync<SnapshotResponse>())!.RemainingBytes > 7_000_000);

        await member.AdminAsync(Routes.UserRevokeRole, new AuthUserRevokeRoleRequest { Name = "backup", Role = "root" });

        await member.LineAsync("\"user\":\"backup\"", "Maintenance/Snapshot", "\"denied\"");

        // A stream that is cut within a message is reset.
        Exception? reset = await Record.ExceptionAsync(async () => Assert.Equal(StatusCode.PermissionDenied, (await snapshot.EndAsync()).Code));
        Assert.True(reset is null or IOException, reset?.ToString());
    }

    [Fact]
    public async Task Other_changes_and_the_expiry_of_its_token_do_not_end_a_watch()
    {
        await using GuardedMember member = await WithUsersAsync(jwt: "2s");
        string app = await member.LogInAsync("app");
        using GrpcStream watch = await member.WatchAsync(app, "app/key");
        await Eventually.TrueAsync("the token expires", async _ => (await member.CallAsync(Routes.Status, new StatusRequest(), app)).Code == StatusCode.Unauthenticated);

        member.Root = await member.LogInAsync("root");
        await member.AddUserAsync("other", "app");
        await member.AdminAsync(Routes.UserChangePassword, new AuthUserChangePasswordRequest { Name = "other", Password = "new" });
        await member.AdminAsync(Routes.AuthDisable, new AuthDisableRequest());
        await member.EnableAsync();
        await member.PutAsync("app/key");

        Assert.Equal("app/key", await NextKeyAsync(watch));
    }

    [Fact]
    public async Task Renewals_new_watchers_and_a_waiting_lock_outlast_their_token_with_the_present_rights_of_their_user()
    {
        await using GuardedMember member = await WithUsersAsync(jwt: "1h");
        string lasting = await member.LogInAsync("app");
        (await member.CallAsync(Routes.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 600 }, lasting)).IsOk();
        ByteString held = (await member.CallAsync(Routes.Lock, new LockRequest { Name = Bytes("app/lock") }, lasting)).Messages<LockResponse>()[0].Key;
        ulong revision = (await member.AdminAsync(Routes.AuthStatus, new AuthStatusRequest())).Messages<AuthStatusResponse>()[0].AuthRevision;
        string app = SignedAsByEtcd($$"""{"username":"app","revision":{{revision}},"exp":{{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 5}}}""");
        using GrpcStream renewals = await member.Grpc.OpenAsync(Routes.LeaseKeepAlive.Path, As(app));
        using GrpcStream watch = await member.WatchAsync(app, "app/lock/7");
        Task<GrpcResult> locking = member.CallAsync(Routes.Lock, new LockRequest { Name = Bytes("app/lock"), Lease = 7 }, app);
        await NextKeyAsync(watch);

        await member.AddUserAsync("other", "app");
        await Eventually.TrueAsync("the token expires", async _ => (await member.CallAsync(Routes.Status, new StatusRequest(), app)).Code == StatusCode.Unauthenticated);

        await renewals.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
        Assert.Equal(600, (await renewals.ReadAsync<LeaseKeepAliveResponse>())!.TTL);
        foreach (string key in (string[])["shared/" + new string('k', 20_000), "foreign"])
        {
            await watch.SendAsync(new WatchRequest { CreateRequest = new() { Key = Bytes(key) } });
            Assert.Equal(key == "foreign", (await watch.ReadAsync<WatchResponse>())!.Canceled);
        }

        (await member.CallAsync(Routes.Unlock, new UnlockRequest { Key = held }, await member.LogInAsync("app"))).IsOk();
        (await locking).IsOk();
        (await member.CallAsync(Routes.LeaseKeepAlive, new LeaseKeepAliveRequest { ID = 7 }, app)).IsRefusal(StatusCode.Unauthenticated, "etcdserver: invalid auth token");

        await member.AdminAsync(Routes.UserRevokeRole, new AuthUserRevokeRoleRequest { Name = "app", Role = "app" });
        await renewals.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
        Assert.Equal(StatusCode.PermissionDenied, (await renewals.EndAsync()).Code);
    }

    [Fact]
    public async Task A_grant_gives_exactly_its_rights_or_is_refused_with_advice_that_works()
    {
        await using GuardedMember member = await WithUsersAsync(jwt: null);
        string app = await member.LogInAsync("app");
        Protocol.Authpb.Permission.Types.Type[] types = Enum.GetValues<Protocol.Authpb.Permission.Types.Type>();
        int refusals = 0;
        foreach (var (isSecond, before, after) in from second in (bool[])[false, true] from before in types from after in types select (second, before, after))
        {
            string prefix = $"{isSecond}{before}{after}";
            AuthRoleGrantPermissionRequest grant = new() { Name = "app", Perm = new() { Key = Bytes(prefix + "/") } };
            if (isSecond)
                await member.AdminAsync(Routes.RoleGrantPermission, grant);
            (grant.Perm.RangeEnd, grant.Perm.PermType) = (Bytes(prefix + "0"), before);
            await member.AdminAsync(Routes.RoleGrantPermission, grant);

            grant.Perm.PermType = after;
            Assert.Equal(StatusCode.PermissionDenied, (await member.CallAsync(Routes.RoleGrantPermission, grant, app)).Code);
            if ((await member.CallAsync(Routes.RoleGrantPermission, grant, member.Root)).Code == StatusCode.FailedPrecondition)
            {
                refusals++;
                await member.AdminAsync(Routes.RoleRevokePermission, new AuthRoleRevokePermissionRequest { Role = "app", Key = grant.Perm.Key, RangeEnd = grant.Perm.RangeEnd });
                await member.AdminAsync(Routes.RoleGrantPermission, grant);
            }

            bool reads = (await member.CallAsync(Routes.Range, new RangeRequest { Key = Bytes(prefix + "/k") }, app)).Code == StatusCode.Ok;
            bool writes = (await member.CallAsync(Routes.Put, new PutRequest { Key = Bytes(prefix + "/k") }, app)).Code == StatusCode.Ok;
            Assert.Equal($"{after}", (reads ? "read" : "") + (writes ? "write" : ""), ignoreCase: true);
        }

        Assert.Equal(4, refusals);
    }

    [Fact]
    public async Task A_signed_token_outlasts_other_changes_and_a_restart_but_not_its_password()
    {
        await using GuardedMember member = await WithUsersAsync(jwt: "1h");
        await member.AddUserAsync("changed", "root");
        await member.AddUserAsync("remade", "root");
        (string changed, string remade) = (await member.LogInAsync("changed"), await member.LogInAsync("remade"));
        await member.AdminAsync(Routes.UserChangePassword, new AuthUserChangePasswordRequest { Name = "changed", Password = "new" });
        await member.AdminAsync(Routes.UserDelete, new AuthUserDeleteRequest { Name = "remade" });
        await member.AddUserAsync("remade", "root");

        for (int start = 0; start < 3; start++)
        {
            await member.AdminAsync(Routes.RoleAdd, new AuthRoleAddRequest { Name = $"role {start}" });
            foreach (string token in (string[])[changed, remade])
                (await member.CallAsync(Routes.UserList, new AuthUserListRequest(), token)).IsRefusal(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old");
            await member.RestartAsync();
        }
    }

    [Fact]
    public async Task A_token_from_before_a_restore_ends_with_its_password_although_its_revision_is_higher()
    {
        await using GuardedMember member = await WithUsersAsync(jwt: "1h");
        await member.RestartAsync(meanwhile: static data => CopyFiles(data, data + ".backup"));
        for (int i = 0; i < 5; i++)
            await member.AdminAsync(Routes.RoleAdd, new AuthRoleAddRequest { Name = $"role {i}" });
        string app = await member.LogInAsync("app");
        await member.RestartAsync(meanwhile: static data =>
        {
            Directory.Delete(data, recursive: true);
            Directory.Move(data + ".backup", data);
        });
        using GrpcStream watch = await member.WatchAsync(app, "app/key");

        await member.AdminAsync(Routes.UserChangePassword, new AuthUserChangePasswordRequest { Name = "app", Password = "new" });

        Assert.Equal(StatusCode.Unavailable, (await watch.EndAsync()).Code);
        (await member.CallAsync(Routes.Range, new RangeRequest { Key = Bytes("app/key") }, app)).IsRefusal(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old");
        (await member.CallAsync(Routes.Put, new PutRequest { Key = Bytes("app/key") }, app)).IsRefusal(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old");
    }

    [Fact]
    public async Task A_token_that_etcd_has_signed_outlasts_other_changes_but_not_its_password()
    {
        await using GuardedMember member = await WithUsersAsync(jwt: "1h");
        await member.AddUserAsync("backup", "root");
        ulong revision = (await member.AdminAsync(Routes.AuthStatus, new AuthStatusRequest())).Messages<AuthStatusResponse>()[0].AuthRevision;
        string token = SignedAsByEtcd($$"""{"username":"backup","revision":{{revision}}}""");

        await member.AddUserAsync("other", "app");
        (await member.CallAsync(Routes.UserList, new AuthUserListRequest(), token)).IsOk();
        await member.AdminAsync(Routes.UserChangePassword, new AuthUserChangePasswordRequest { Name = "backup", Password = "new" });
        for (int start = 0; start < 2; start++)
        {
            (await member.CallAsync(Routes.UserList, new AuthUserListRequest(), token)).IsRefusal(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old");
            await member.RestartAsync();
        }
    }

    [Fact]
    public async Task Enabling_authentication_ends_the_watch_of_a_stranger_and_a_client_with_a_password_goes_on()
    {
        await using GuardedMember member = await StartAsync();
        await member.AddUsersAsync();
        long first = await member.PutAsync("app/key", "before");
        using GrpcStream stranger = await member.WatchAsync(token: null, "app/key");
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [member.Running.Urls[0]], User = "app", Password = "app-secret" });
        using CancellationTokenSource limit = new(Eventually.Limit);
        await using var events = client.Watch.EventsAsync(KeyRange.Prefix("app/"), new WatchOptions { StartRevision = first }, limit.Token).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        await member.EnableAsync();
        await member.PutAsync("app/key", "after");

        GrpcResult ended = await stranger.EndAsync();
        Assert.Equal((StatusCode.Unavailable, 0), (ended.Code, ended.Body.Length));
        Assert.True(await events.MoveNextAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("no user")]
    [InlineData("roleless")]
    [InlineData("app")]
    public async Task Enabling_authentication_keeps_the_watch_of_a_client_with_a_certificate_and_a_password(string commonName)
    {
        using TemporaryDirectory files = new();
        using TestAuthority authority = new(files.Path);
        (TestPair own, TestPair pair) = (authority.Issue("member", "member", "127.0.0.1"), authority.Issue("client", commonName));
        await using GuardedMember member = await StartAsync(configure: options => options with
        {
            Member = options.Member with { ClientCertAuth = true },
            ListenClientUrls = [.. options.ListenClientUrls, Server.EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new() { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = authority.File, ClientCertAuth = true },
        });
        await member.AddUsersAsync();
        await member.AdminAsync(Routes.UserAdd, new AuthUserAddRequest { Name = "roleless", Password = "p" });
        long first = await member.PutAsync("app/key", "before");
        await using TenetClient client = new(new TenetClientOptions
        {
            Endpoints = [member.Running.Urls[1]],
            TrustedCaFile = authority.File,
            CertFile = pair.CertFile,
            KeyFile = pair.KeyFile,
            User = "app",
            Password = "app-secret",
        });
        using CancellationTokenSource limit = new(Eventually.Limit);
        await using var events = client.Watch.EventsAsync(KeyRange.Prefix("app/"), new WatchOptions { StartRevision = first }, limit.Token).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        await member.EnableAsync();
        await member.PutAsync("app/key", "after");

        Assert.True(await events.MoveNextAsync());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("1h")]
    public async Task A_large_message_needs_a_login_and_a_route_that_takes_keys(string? jwt)
    {
        await using GuardedMember member = await WithUsersAsync(jwt);
        PutRequest large = new() { Key = Bytes("app/key"), Value = ByteString.CopyFrom(new byte[1_000_000]) };

        // Only the head of the message is sent, so the answer cannot have waited for its body.
        async Task<string> RefusalAsync(Route route, string? token)
        {
            using GrpcStream call = await member.Grpc.OpenAsync(route.Path, As(token));
            await call.SendAsync(GrpcClient.Frame(large)[..100]);
            return (await call.EndAsync()).Message;
        }

        Assert.Equal("etcdserver: user name is empty", await RefusalAsync(Routes.Put, token: null));
        Assert.Equal("etcdserver: invalid auth token", await RefusalAsync(Routes.Put, "invented.1"));
        Assert.Equal("etcdserver: request is too large", await RefusalAsync(Routes.Authenticate, token: null));
        Assert.Equal("etcdserver: request is too large", await RefusalAsync(Routes.Status, member.Root));
        (await member.CallAsync(Routes.Put, large, await member.LogInAsync("app"))).IsOk();
        await member.LineAsync("KV/Put", "\"denied\"", "user name is empty");
    }

    private static async Task<GuardedMember> WithUsersAsync(string? jwt)
    {
        GuardedMember member = await StartAsync(jwt);
        await member.AddUsersAsync();
        await member.EnableAsync();
        return member;
    }

    private static string SignedAsByEtcd(string claims)
    {
        string signed = Base64Url.EncodeToString("""{"alg":"HS256","typ":"JWT"}"""u8) + "." + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims));
        return signed + "." + Base64Url.EncodeToString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(JwtKey), Encoding.UTF8.GetBytes(signed)));
    }

    private static void CopyFiles(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private static async Task<string> NextKeyAsync(GrpcStream watch) => Assert.Single((await watch.ReadAsync<WatchResponse>())!.Events).Kv.Key.ToStringUtf8();
}
