using System.Buffers;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3lockpb;
using Tenet.Server.Features.Audit;
using static Tenet.Hosting.Tests.Access.GuardedMember;

namespace Tenet.Hosting.Tests.Access;

/// <summary>The promises of docs/operations/audit.md.</summary>
public sealed class AuditTests
{
    [Fact]
    public async Task A_line_says_who_from_where_what_the_outcome_and_the_revision_and_has_no_secret()
    {
        await using GuardedMember member = await StartAsync();
        await member.AddUsersAsync();
        await member.EnableAsync();
        string app = await member.LogInAsync("app");
        GrpcResult put = await member.CallAsync(Routes.Put, new PutRequest { Key = Bytes("app/key"), Value = Bytes("value-secret") }, app);
        await member.CallAsync(Routes.Range, new RangeRequest { Key = Bytes("hidden") }, app);
        await member.CallAsync(Routes.Put, new PutRequest { Key = Bytes("app/leased"), Lease = 255 }, app);
        await member.CallAsync(Routes.Authenticate, new AuthenticateRequest { Name = "app", Password = "wrong-secret" }, token: null);
        await member.CallAsync(Routes.Lock, new LockRequest { Name = Bytes("foreign") }, app);
        await member.AdminAsync(Routes.UserChangePassword, new AuthUserChangePasswordRequest { Name = "app", Password = "new-secret" });
        await member.AdminAsync(Routes.Snapshot, new SnapshotRequest());

        JsonElement line = await member.LineAsync("app/key");
        Assert.Equal(["time", "member", "user", "address", "method", "outcome", "class", "revision", "key"], line.EnumerateObject().Select(static field => field.Name));
        Assert.Equal($"default app /etcdserverpb.KV/Put ok write {put.Messages<PutResponse>()[0].Header.Revision}", Fields(line, "member user method outcome class revision"));
        Assert.StartsWith("127.0.0.1:", Fields(line, "address"));
        Assert.InRange(DateTimeOffset.UtcNow - line.GetProperty("time").GetDateTimeOffset(), TimeSpan.Zero, TimeSpan.FromMinutes(5));
        Assert.Equal("app denied etcdserver: permission denied", Fields(await member.LineAsync("hidden"), "user outcome error"));
        Assert.Equal("failed 00000000000000ff", Fields(await member.LineAsync("app/leased"), "outcome lease"));
        Assert.Equal("app login", Fields(await member.LineAsync("Authenticate", "denied"), "user class"));
        Assert.Equal("denied", Fields(await member.LineAsync("Lock/Lock", "foreign"), "outcome"));
        Assert.Equal("root app admin", Fields(await member.LineAsync("UserChangePassword"), "user target_user class"));
        Assert.Equal("app readwrite shared/ shared0", Fields(await member.LineAsync("RoleGrantPermission", "shared/"), "role permission key range_end"));
        Assert.Equal("root ok export", Fields(await member.LineAsync("Snapshot"), "user outcome class"));
        foreach (string secret in (string[])["secret", "$2a$", "JDJh", app, member.Root!])
            Assert.DoesNotContain(secret, member.AuditText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_transaction_lists_what_ran_also_when_its_answer_is_large()
    {
        await using GuardedMember member = await StartAsync();
        await member.PutAsync("old", new string('v', 100_000));
        RequestOp Put(string key) => new() { RequestPut = new PutRequest { Key = Bytes(key) } };
        Compare never = new() { Key = Bytes("old"), Target = Compare.Types.CompareTarget.Version, Version = 9 };
        TxnRequest nested = new() { Compare = { never }, Success = { Put("not run") }, Failure = { Put("run") } };
        GrpcResult result = await member.AdminAsync(Routes.Txn, new TxnRequest
        {
            Success = { new RequestOp { RequestTxn = nested }, new RequestOp { RequestDeleteRange = new() { Key = Bytes("old"), PrevKv = true } } },
            Failure = { Put("never") },
        });

        Assert.Equal(
            $$"""ok {{result.Messages<TxnResponse>()[0].Header.Revision}} True [{"op":"put","key":"run"},{"op":"compare","key":"old"},{"op":"delete","key":"old","prev_kv":true,"deleted":1}]""",
            Fields(await member.LineAsync("KV/Txn"), "outcome revision succeeded ops"));
    }

    [Fact]
    public async Task Keys_stay_text_and_cannot_forge_a_line()
    {
        await using GuardedMember member = await StartAsync();
        const string Forging = "größe\"}\n{\"user\":\"root\u001b[2J\u009b\u2028";
        await member.PutAsync(Forging);
        await member.AdminAsync(Routes.Put, new PutRequest { Key = ByteString.CopyFrom([(byte)'b', 0xff, 0]) });
        await member.PutAsync(new string('k', 100_000));

        Assert.Equal("100000", Fields(await member.LineAsync("kkkk"), "key_bytes"));
        Assert.Equal(Forging, Fields(await member.LineAsync("größe"), "key"));
        Assert.Equal([(byte)'b', 0xff, 0], (await member.LineAsync("key_base64")).GetProperty("key_base64").GetBytesFromBase64());
        Assert.Equal(7, member.Lines.Length);
        Assert.DoesNotContain(member.AuditText, static letter => letter == '\u2028' || (char.IsControl(letter) && letter != '\n'));
    }

    [Fact]
    public async Task Reads_are_recorded_if_they_reach_an_audited_prefix()
    {
        await using GuardedMember member = await WithAsync(static audit => audit with { ReadPrefixes = ["/secrets/"u8.ToArray()] });
        (string Key, string End)[] ranges = [("/secrets/a", ""), ("/a", "/t"), ("\0", "\0"), ("/pods/", "/pods0"), ("/secrets", ""), ("/a", "/secrets/"), ("/secrets0", "\0")];
        foreach ((string key, string end) in ranges)
            await member.AdminAsync(Routes.Range, new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end) });
        await member.AdminAsync(Routes.Txn, new TxnRequest { Compare = { new Compare { Key = Bytes("/secrets/guessed") } } });
        await member.AdminAsync(Routes.Txn, new TxnRequest { Success = { new RequestOp { RequestRange = new() { Key = Bytes("/pods/a") } } } });
        await member.AdminAsync(Routes.Status, new StatusRequest());
        await member.AdminAsync(Routes.Alarm, new AlarmRequest());
        using GrpcStream watch = await member.WatchAsync(token: null, "/pods/a", "/secrets/watched");

        await member.LineAsync("/secrets/watched");
        Assert.Equal(
            ["Range /secrets/a", "Range /a", "Range \0", "Txn /secrets/guessed", "Watch /secrets/watched"],
            member.Outcomes.Skip(1).Select(static line => $"{Fields(line, "method").Split('/')[^1]} {Fields(line.TryGetProperty("ops", out var ops) ? ops[0] : line, "key")}"));
    }

    /// <summary>What the output has at the moment of an answer is what <c>kill -9</c> would leave.</summary>
    [Fact]
    public async Task No_answer_leaves_before_its_line_is_written()
    {
        await using GuardedMember member = await WithAsync(audit => Patient(audit) with { ReadPrefixes = ["read"u8.ToArray()] });
        (Route Route, IMessage Request)[] calls =
        [
            (Routes.Put, new PutRequest { Key = Bytes("key") }),
            (Routes.Txn, new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = Bytes("key") } } } }),
            (Routes.DeleteRange, new DeleteRangeRequest { Key = Bytes("key") }),
            (Routes.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 600 }),
            (Routes.Lock, new LockRequest { Name = Bytes("lock"), Lease = 7 }),
            (Routes.LeaseRevoke, new LeaseRevokeRequest { ID = 7 }),
            (Routes.RoleAdd, new AuthRoleAddRequest { Name = "role" }),
            (Routes.Range, new RangeRequest { Key = Bytes("read") }),
            (Routes.Snapshot, new SnapshotRequest()),
        ];
        foreach ((Route route, IMessage request) in calls)
        {
            await member.AdminAsync(route, request);
            Assert.Equal([$"{route.Path} pending", $"{route.Path} ok"], member.Lines[^2..].Select(static line => Fields(line, "method outcome")));
        }

        using GrpcStream watch = await member.WatchAsync(token: null, "read");
        Assert.Equal($"{Routes.Watch.Path} ok", Fields(member.Lines[^1], "method outcome"));
    }

    [Fact]
    public async Task A_burst_beyond_the_queue_costs_no_call_and_no_line_while_the_output_works()
    {
        await using GuardedMember member = await WithAsync(static audit => Patient(audit) with { QueueBytes = 1024 });
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async i =>
        {
            await member.PutAsync($"key {i}");
            Assert.Contains($"key {i}", Keys(member));
        }));
        Assert.Equal((100, 0), (Keys(member).Length, Lost(member)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task While_the_disk_is_full_or_stalls_nothing_is_written_and_each_refusal_has_one_line_or_is_counted(bool stalls)
    {
        await using GuardedMember member = await WithAsync(static audit => audit with { QueueBytes = 4096, WaitMax = TimeSpan.FromSeconds(1) });
        int refused = 0;
        for (int outage = 1; outage <= 2; outage++)
        {
            using (Break(member, stalls))
            {
                for (int i = 0; i < 100; i++)
                    Assert.Equal(StatusCode.Unavailable, (await member.CallAsync(Routes.Put, new PutRequest { Key = Bytes($"key {refused++}") }, token: null)).Code);
                await Eventually.TrueAsync("the metric shows it", () => Metric(member, "tenet_audit_blocked") == 1);
            }

            await Eventually.TrueAsync("the loss is marked", () => Lost(member) + Keys(member).Length == refused);
            await Eventually.TrueAsync("the metric shows it", () => Metric(member, "tenet_audit_blocked") == 0);
        }

        Assert.Distinct(Keys(member));
        Assert.Equal(1, (await member.AdminAsync(Routes.Range, new RangeRequest { Key = Bytes("key 0") })).Messages<RangeResponse>()[0].Header.Revision);
        Assert.InRange(Lost(member), 100, 199);
        Assert.Equal(Lost(member), Metric(member, "tenet_audit_lost_lines_total"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_refuses_what_it_cannot_record_but_no_login_renewal_or_health_check(bool stalls)
    {
        await using GuardedMember member = await WithAsync(static audit => audit with { ReadPrefixes = ["h"u8.ToArray()], WaitMax = TimeSpan.FromSeconds(1) });
        await member.AddUsersAsync();
        await member.EnableAsync();
        await member.AdminAsync(Routes.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 600 });
        PutRequest put = new() { Key = Bytes("key") };
        using (Break(member, stalls))
        {
            foreach ((Route route, IMessage request) in new (Route, IMessage)[] { (Routes.Put, put), (Routes.Snapshot, new SnapshotRequest()) })
                (await member.CallAsync(route, request, member.Root)).IsRefusal(StatusCode.Unavailable, "tenet: this member cannot write its audit log; use another member");

            using GrpcStream renewals = await member.Grpc.OpenAsync(Routes.LeaseKeepAlive.Path, As(await member.LogInAsync("app")));
            await renewals.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
            Assert.Equal(600, (await renewals.ReadAsync<LeaseKeepAliveResponse>())!.TTL);
            Assert.Empty((await member.AdminAsync(Routes.Range, new RangeRequest { Key = put.Key })).Messages<RangeResponse>()[0].Kvs);
            await member.AdminAsync(Routes.Range, new RangeRequest { Key = Bytes("health") });
            await member.AdminAsync(Routes.Alarm, new AlarmRequest());
            await Eventually.TrueAsync("the status says why", async _ =>
                (await member.AdminAsync(Routes.Status, new StatusRequest())).Messages<StatusResponse>()[0].Errors.Contains(LimitErrors.NotAudited.Message));
            Assert.Null(await member.Running.CheckReadyAsync());
        }

        await Eventually.TrueAsync("writes are taken again", async _ => (await member.CallAsync(Routes.Put, put, member.Root)).Code == StatusCode.Ok);
        await member.AdminAsync(Routes.Put, new PutRequest { Key = Bytes("announced") });
        Assert.Equal("root pending", Fields(member.Lines.First(static line => line.GetRawText().Contains("announced", StringComparison.Ordinal)), "user outcome"));
        await member.LineAsync("announced", "\"ok\"");
    }

    [Fact]
    public async Task A_client_with_several_endpoints_repeats_a_write_that_could_not_be_recorded()
    {
        await using GuardedMember member = await StartAsync();
        string url = member.Running.Urls[0];
        await using Client.TenetClient client = new(new Client.TenetClientOptions { Endpoints = [url, url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal)] });
        await member.LineAsync("start");
        Task put;
        using (Break(member, stalls: false))
        {
            put = client.PutAsync("key", "v");
            await Eventually.TrueAsync("it is refused", () => Metric(member, "tenet_audit_blocked") == 1);
        }

        await put;
        await member.LineAsync("KV/Put", "\"ok\"");
        await member.LineAsync("KV/Put", "\"failed\"");
    }

    [Fact]
    public async Task A_lock_that_is_given_up_names_both_of_its_writes()
    {
        await using GuardedMember member = await StartAsync();
        await member.AdminAsync(Routes.Lock, new LockRequest { Name = Bytes("held") });
        await member.AdminAsync(Routes.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 600 });
        using GrpcStream contenders = await member.WatchAsync(token: null, "held/7");
        using (GrpcStream waiting = await member.Grpc.OpenAsync(Routes.Lock.Path))
        {
            await waiting.SendAsync(new LockRequest { Name = Bytes("held"), Lease = 7 });
            waiting.CloseRequests();
            await contenders.ReadAsync<WatchResponse>();
            member.Grpc.Http.CancelPendingRequests();
        }

        Assert.Equal("3 4", Fields(await member.LineAsync("Lock/Lock", "unknown"), "first_revision revision"));
    }

    [Fact]
    public async Task A_stop_writes_all_that_waits_and_says_so()
    {
        await using GuardedMember member = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => member.PutAsync($"key {i}")));
        await member.Running.StopAsync();

        Assert.Equal(200, Keys(member).Distinct().Count());
        Assert.Equal((402, "start", "stop"), (member.Lines.Length, Fields(member.Lines[0], "event"), Fields(member.Lines[^1], "event")));
    }

    private static Task<GuardedMember> WithAsync(Func<AuditOptions, AuditOptions> change) => StartAsync(configure: options => options with { Audit = change(options.Audit!) });

    /// <summary>A busy machine must not look like a stalled disk.</summary>
    private static AuditOptions Patient(AuditOptions audit) => audit with { WaitMax = TimeSpan.FromMinutes(1) };

    private static string Fields(JsonElement line, string names) => string.Join(' ', names.Split(' ').Select(name => line.GetProperty(name)));

    private static string[] Keys(GuardedMember member) => [.. member.Outcomes.Where(static line => line.TryGetProperty("key", out _)).Select(static line => Fields(line, "key"))];

    private static long Lost(GuardedMember member) => member.Lines.Sum(static line => line.TryGetProperty("lines", out JsonElement lost) ? lost.GetInt64() : 0);

    private static long Metric(GuardedMember member, string name)
    {
        ArrayBufferWriter<byte> page = new();
        member.Running.Metrics.WriteText(page, [name]);
        return long.Parse(Encoding.UTF8.GetString(page.WrittenSpan).Split(' ')[^1], System.Globalization.CultureInfo.InvariantCulture);
    }

    private static Outage Break(GuardedMember member, bool stalls)
    {
        TaskCompletionSource mended = new();
        member.Disk = () =>
        {
            if (stalls)
                mended.Task.Wait();
            else if (!mended.Task.IsCompleted)
                throw new IOException("No space left on device");
        };
        return new Outage(mended);
    }

    private sealed class Outage(TaskCompletionSource mended) : IDisposable
    {
        public void Dispose() => mended.SetResult();
    }
}
