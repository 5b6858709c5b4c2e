using System.Text.Json;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Keys;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc;

namespace Tenet.Ctl.Tests.Space;

/// <summary><c>del --in-parts</c> and <c>lease revoke --unused</c>. A relay before a real member adds refusals and other clients' writes.</summary>
public sealed class BulkRemovalTests : IAsyncLifetime
{
    private static readonly string[] Deletion = ["del", "--in-parts", "--prefix", "/a/"];

    private SpaceSubject _member = null!;

    public async Task InitializeAsync() => _member = await SpaceSubject.TenetAsync();

    public async Task DisposeAsync() => await _member.DisposeAsync();

    [Fact]
    public async Task The_range_goes_with_a_single_key_last_and_its_neighbours_and_the_history_stay()
    {
        await PutAsync("/a/", 100);
        await PutAsync("/a.", 1);
        await _member.PutAsync("/a0", 1);

        JsonElement result = JsonElement.Parse(await _member.RunAsync([.. Deletion, "-w", "json"]));

        Assert.Equal(100, result.GetProperty("deleted").GetInt64());
        Assert.Equal(2, await CountAsync("/", "0"));
        Assert.Equal(1, await CountAsync("/a/", "/a0", result.GetProperty("header").GetProperty("revision").GetInt64() - 1));
        Assert.Equal(100, await CountAsync("/a/", "/a0", 2));
        Assert.Equal("0\n", await _member.RunAsync(Deletion));
        Assert.Equal("1\n", await _member.RunAsync("del", "--in-parts", "/a0"));
        Assert.Equal("1\n", await _member.RunAsync("del", "--in-parts", "--from-key", ""));
    }

    [RealEtcdFact]
    public async Task Both_work_with_etcd()
    {
        await _member.DisposeAsync();
        _member = SpaceSubject.Etcd();

        await The_range_goes_with_a_single_key_last_and_its_neighbours_and_the_history_stay();
        await Leases_with_keys_stay_also_if_the_key_comes_after_a_refusal();
    }

    [Theory]
    [InlineData(null)]
    [InlineData("etcdserver: the request changes more keys at once than fit into the memory of this member: delete or write them in parts")]
    public async Task Parts_shrink_until_they_fit_and_a_busy_member_is_asked_again(string? olderText)
    {
        await PutAsync("/a/", 100);
        int parts = 0;

        var result = await RelayAsync(Deletion, async request =>
        {
            if (request is not DeleteRangeRequest part)
                return;
            if (++parts == 5)
                throw EtcdErrors.TooManyRequests.ToException();
            if (await CountAsync(part.Key.ToStringUtf8(), part.RangeEnd.ToStringUtf8()) > 9)
                throw new EtcdError(StatusCode.ResourceExhausted, olderText ?? LimitErrors.TooLargeToApply.Message).ToException();
        });

        Assert.Equal((0, "100\n", ""), result);
    }

    [Theory]
    [InlineData(true, 0, 0, "Compacted the history at revision 3.")]
    [InlineData(true, 0, 0, "The last parts took space too. Compacted the history")]
    [InlineData(false, 1, 68, "may not compact the history. Run 'tenetctl compaction --physical now' as root. At least 32 keys were deleted")]
    public async Task It_compacts_when_the_member_asks_for_that(bool mayCompact, int exitCode, long left, string message)
    {
        await PutAsync("/a/", 100);
        (int parts, bool isCompacted) = (0, false);

        var result = await RelayAsync(Deletion, request =>
        {
            if (request is CompactionRequest { Physical: true })
                isCompacted = mayCompact ? true : throw EtcdErrors.PermissionDenied.ToException();
            return request is DeleteRangeRequest && ++parts > 1 && !isCompacted ? throw LimitErrors.CompactFirst.ToException() : Task.CompletedTask;
        });

        Assert.Contains(message, result.Error, StringComparison.Ordinal);
        Assert.Equal((exitCode, left), (result.ExitCode, await CountAsync("/a/", "/a0")));
    }

    [Fact]
    public async Task It_passes_a_faster_writer_and_deletes_the_old_keys_behind_it()
    {
        await PutAsync("/a/z", 10);
        int pages = 0;

        var result = await RelayAsync(Deletion, async request =>
        {
            if (request is RangeRequest { Limit: > 0 and < 3000 } page)
                await PutAsync($"/a/new{++pages}/", (int)page.Limit + 1);
        });

        Assert.Equal((0, 2), (result.ExitCode, pages));
        Assert.Equal(0, await CountAsync("/a/z", "/a0"));
    }

    [Fact]
    public async Task Leases_with_keys_stay_also_if_the_key_comes_after_a_refusal()
    {
        await Task.WhenAll(Enumerable.Range(1, 100).Select(id => CallAsync(LeaseMethods.LeaseGrant, new() { ID = id, TTL = 3600 })));
        await PutAsync("/small", 1, lease: 1);
        await PutAsync("/" + new string('k', 10_000), 10, lease: 2);

        var result = await RelayAsync(["lease", "revoke", "--unused"], async request =>
        {
            if (request is LeaseRevokeRequest { ID: 4 } expired)
                await CallAsync(LeaseMethods.LeaseRevoke, expired);
            if (request is not LeaseRevokeRequest { ID: 3 })
                return;
            await PutAsync("/late", 1, lease: 3);
            throw EtcdErrors.TooManyRequests.ToException();
        });

        Assert.Equal((0, "revoked 96 leases\n", ""), result);
        Assert.Equal([1L, 2, 3], (await CallAsync(LeaseMethods.LeaseLeases, new())).Leases.Select(static lease => lease.ID).Order());
        Assert.Equal(12, await CountAsync("/", "0"));
    }

    [Fact]
    public async Task The_advised_compaction_can_be_repeated()
    {
        await PutAsync("/a/", 1);

        Assert.Equal("compacted revision 2\n", await _member.RunAsync("compaction", "--physical", "now"));
        Assert.Equal("compacted revision 2\n", await _member.RunAsync("compaction", "--physical", "now"));
        Assert.Equal(ExitCode.Error, (await _member.TryAsync("compaction", "2")).ExitCode);
    }

    [Theory]
    [Trait("Run", "Long")]
    [InlineData("del --in-parts --prefix /a/", "At least 32 keys were deleted")]
    [InlineData("compaction --physical now", "")]
    [InlineData("lease revoke --unused", "")]
    public async Task A_member_that_is_lost_meanwhile_is_reported(string command, string progress)
    {
        await PutAsync("/a/", 100);
        (TaskCompletionSource reached, TaskCompletionSource released, int pages) = (new(), new(), 0);
        GrpcServer relay = await StartRelayAsync(request =>
        {
            if (request is not (CompactionRequest or LeaseLeasesRequest) && !(request is RangeRequest { Limit: > 0 } && ++pages > 1) && !reached.Task.IsCompleted)
                return Task.CompletedTask;
            reached.TrySetResult();
            return released.Task;
        });

        // Its calls would wait for five minutes.
        var result = await Tool.RunAsync([$"--endpoints={relay.Urls[0]}", .. command.Split(' ')]).WaitAsync(TimeSpan.FromMinutes(1));
        released.SetResult();
        await relay.DisposeAsync();

        Assert.Equal((true, ExitCode.Error), (reached.Task.IsCompleted, result.ExitCode));
        Assert.Contains("deadline exceeded", result.Error, StringComparison.Ordinal);
        Assert.Contains(progress, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Contradicting_arguments_are_refused()
    {
        Assert.Equal(ExitCode.BadArguments, (await _member.TryAsync([.. Deletion, "--prev-kv"])).ExitCode);
        Assert.Equal(ExitCode.BadArguments, (await _member.TryAsync("lease", "revoke", "--unused", "1")).ExitCode);
    }

    private async Task PutAsync(string prefix, int keys, long lease = 0)
    {
        IEnumerable<RequestOp> puts = Enumerable.Range(0, keys).Select(i => new RequestOp { RequestPut = new() { Key = Bytes.Of($"{prefix}{i}"), Lease = lease } });
        foreach (RequestOp[] some in puts.Chunk(128))
            await CallAsync(KvMethods.Txn, new() { Success = { some } });
    }

    private async Task<long> CountAsync(string key, string end, long revision = 0) =>
        (await CallAsync(KvMethods.Range, new() { Key = Bytes.Of(key), RangeEnd = Bytes.Of(end), Revision = revision, CountOnly = true })).Count;

    private Task<TResponse> CallAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class
        => _member.Calls.UnaryAsync(method, request, CallOptions.None, default);

    private async Task<(int ExitCode, string Out, string Error)> RelayAsync(string[] words, Func<object, Task> before)
    {
        await using GrpcServer relay = await StartRelayAsync(before);
        return await Tool.RunAsync([$"--endpoints={relay.Urls[0]}", "--dial-timeout=30s", "--command-timeout=30s", .. words]);
    }

    private async Task<GrpcServer> StartRelayAsync(Func<object, Task> before)
    {
        Method[] methods =
        [
            Relay(KvMethods.Range, before), Relay(KvMethods.DeleteRange, before), Relay(KvMethods.Compact, before), Relay(ClusterMethods.MemberList, before),
            Relay(LeaseMethods.LeaseLeases, before), Relay(LeaseMethods.LeaseTimeToLive, before), Relay(LeaseMethods.LeaseRevoke, before),
        ];
        return await GrpcServer.StartAsync(new() { Listeners = [new("http://127.0.0.1:0")], Methods = methods, Metrics = new MetricRegistry() });
    }

    private UnaryMethod<TRequest, TResponse> Relay<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Func<object, Task> before)
        where TRequest : class
        where TResponse : class
        => new(method.Path, method.RequestCodec, method.ResponseCodec, async (request, _) =>
        {
            await before(request);
            try
            {
                return await CallAsync(method, request);
            }
            catch (CallException refusal)
            {
                throw new EtcdError(refusal.Code, refusal.Message).ToException();
            }
        });
}
