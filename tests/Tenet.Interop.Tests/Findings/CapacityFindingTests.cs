using System.Text.Json.Nodes;
using Google.Protobuf;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.TestSupport.Http2;
using static Tenet.Interop.Tests.Limits.LimitedMember;

namespace Tenet.Interop.Tests.Findings;

/// <summary>One member meets each limit, and recovers.</summary>
[Trait("Run", "Long")]
public sealed class CapacityFindingTests
{
    private const string SmallMemory = "--memory-limit=128MiB";

    [HurriedFact]
    public Task The_database_fills() => HurriedMember.RunAsync(["--quota-backend-bytes=4000000", "--backend-batch-limit=1"], async one =>
    {
        int keys = 0;
        while ((await one.Member.StatusAsync()).DbSize < 3_300_000)
            await one.Member.Client.PutAsync($"flood/{keys++}", new string('x', 50_000));
        await one.Observer.SeesOnlyAsync("warning quota-nearly-full");
        while ((await one.Member.Client.PutAsync($"flood/{keys}", new string('x', 50_000))).Status == 0)
            keys++;
        JsonNode status = await one.Observer.SeesOnlyAsync("critical no-space");
        Assert.Contains("alarm disarm", await one.Observer.FollowsAsync(status, "no-space"));

        await Cluster.StopAsync(one.Member);
        await one.Member.RestartAsync("--quota-backend-bytes=40000000");
        await one.Observer.FollowsAsync(status, "no-space", 1);
        await one.Observer.SeesOnlyAsync();
    });

    [HurriedFact]
    public Task Live_data_grows_for_a_day_and_a_half() => HurriedMember.RunAsync(["--quota-backend-bytes=8000000", "--quota-mode=in-use"], async one =>
    {
        for (int hour = 0; hour < 32; hour++)
            await PassHourAsync(one.Member.Client.PutAsync($"/grows/{hour}", new string('x', 50_000)));
        await one.Observer.FollowsAsync(await one.Observer.SeesOnlyAsync("warning data-grows"), "data-grows", 0, "2MB", "/other/");
        for (int hour = 0; hour < 7; hour++)
            await PassHourAsync(one.Member.Client.DeleteAsync(new DeleteRangeRequest { Key = Key($"/grows/{hour}") }));
        await one.Observer.SeesOnlyAsync();

        async Task PassHourAsync(Task change)
        {
            long before = await SampledAsync();
            await change;
            await one.SkipAsync(TimeSpan.FromMinutes(before == 0 ? 30 : 60));
            await Eventually.TrueAsync("the member takes a sample", async _ => await SampledAsync() != before);
        }

        async Task<long> SampledAsync() => (await one.Member.Client.Grpc.CallAsync<SpaceResponse>("/tenetpb.Usage/Space", new SpaceRequest())).Value.Growth.LiveBytes;
    });

    [HurriedFact]
    public Task The_key_index_fills() => HurriedMember.RunAsync([SmallMemory], async one =>
    {
        int batches = 0;
        double most = await one.Member.MetricAsync("tenet_memory_state_max_bytes");
        foreach ((double share, string finding) in new[] { (0.76, "warning key-index-nearly-full"), (1, "critical key-index-full") })
        {
            while (await one.Member.MetricAsync("tenet_memory_state_bytes") <= share * most)
                await PutBatchAsync(one, batches++, keyBytes: 4_000);
            await one.Observer.SeesOnlyAsync(finding);
        }

        await Cluster.StopAsync(one.Member);
        await one.Member.RestartAsync("--memory-limit=512MiB");
        await one.Observer.SeesOnlyAsync();
    });

    [HurriedFact]
    public Task Connections_fill_their_memory() => HurriedMember.RunAsync(["--memory-limit=96MiB"], async one =>
    {
        List<Http2Caller> crowd = [];
        try
        {
            while (await one.Member.MetricAsync("tenet_connections_refused_total") == 0)
                _ = Record.Exception(() => crowd.AddRange(Enumerable.Range(0, 20).Select(_ => Watching(one))));
            await one.Observer.SeesAsync("warning connections-refused");
            one.Hurry(20);
            await one.Observer.FollowsAsync(await one.Observer.SeesAsync("warning connections-nearly-full"), "connections-nearly-full");
        }
        finally
        {
            crowd.ForEach(static caller => caller.Dispose());
        }

        await one.Observer.SeesWellAsync();
    });

    [HurriedFact]
    public Task A_client_holds_all_memory_with_requests_that_never_end() => HurriedMember.RunAsync([SmallMemory], async one =>
    {
        byte[] beginning = GrpcClient.Frame(new PutRequest { Key = Key("half"), Value = ByteString.CopyFrom(new byte[1_000_000]) })[..100];
        using (Http2Caller greedy = Http2Caller.Open(new(one.Member.ClientUrl)))
        {
            uint stream = 1;
            one.Hurry(30, () =>
            {
                for (uint end = stream + 100; stream < end; stream += 2)
                {
                    greedy.Headers(stream, HeaderBlock.Call(HeaderBlock.Put));
                    greedy.Data(stream, beginning, last: false);
                }

                return Task.CompletedTask;
            });
            await one.Observer.SeesAsync("warning caller-cut-off");
            JsonNode status = await one.Observer.SeesAsync("warning memory-budget-full", "warning calls-wait-for-memory");
            Assert.Contains("address:127.0.0.1", await one.Observer.FollowsAsync(status, "memory-budget-full"));
        }

        one.Hurry(30);
        await one.Observer.SeesOnlyAsync("info caller-cut-off");
    });

    [HurriedFact]
    public Task Large_reads_queue() => HurriedMember.RunAsync([], async one =>
    {
        for (int batch = 0; batch < 200; batch++)
            await PutBatchAsync(one, batch, keyBytes: 1);
        one.Hurry(30);
        RequestOp scan = new() { RequestRange = new(Below("many")) { Limit = 1, SortTarget = RangeRequest.Types.SortTarget.Value, SortOrder = RangeRequest.Types.SortOrder.Descend } };
        using (Http2Caller reader = Http2Caller.Open(new(one.Member.ClientUrl)))
        {
            // Many seconds of work for each thread. A round trip before each request keeps within the window.
            for (uint stream = 1; stream < 30 * Environment.ProcessorCount; stream += 2)
            {
                int acknowledged = reader.SettingsAcknowledged;
                reader.Settings();
                reader.ReadUntil(() => reader.SettingsAcknowledged > acknowledged);
                reader.Headers(stream, HeaderBlock.Call("/etcdserverpb.KV/Txn"));
                reader.Data(stream, GrpcClient.Frame(new TxnRequest { Success = { Enumerable.Repeat(scan, 120) } }));
            }

            await one.Observer.SeesAsync("warning long-reads-wait");
        }

        await one.Observer.SeesWellAsync();
    });

    [HurriedFact]
    public Task A_watcher_stops_reading_and_a_client_keeps_failing() => HurriedMember.RunAsync(["--unsafe-no-fsync"], async one =>
    {
        using (Watching(one))
        {
            for (int i = 0; i < 1_300; i++)
                await one.Member.Client.PutAsync("k", new string('x', i < 100 ? 200_000 : 1));
            one.Hurry(10, () => Task.WhenAll(Enumerable.Range(0, 30).Select(_ => one.Member.Client.RevokeAsync(7))));
            await one.Observer.SeesOnlyAsync("warning watcher-behind", "info caller-failing");
        }

        one.Hurry(10);
        await one.Observer.SeesOnlyAsync();
    });

    [HurriedFact]
    public async Task The_archive_is_away_for_three_days_and_later_emptied()
    {
        using Scratch scratch = new();
        await HurriedMember.RunAsync([$"--backup-url=file://{Directory.CreateDirectory(scratch["archive"]).FullName}", "--backup-interval=1s"], async one =>
        {
            await one.Observer.SeesOnlyAsync();
            Directory.Move(scratch["archive"], scratch["away"]);
            await one.Member.Client.PutAsync("a", "1");
            await one.Observer.SeesAsync("critical archive-failing");
            await one.SkipAsync(TimeSpan.FromDays(3));
            JsonNode status = await one.Observer.SeesAsync("critical archive-behind", "warning archive-copy-old", "warning archive-restore-test-old");
            await one.Observer.FollowsAsync(status, "archive-behind", 0, scratch["snapshot"]);

            Directory.Move(scratch["away"], scratch["archive"]);
            await one.Observer.FollowsAsync(status, "archive-copy-old");
            await one.Observer.SeesOnlyAsync();

            foreach (string part in new[] { "", "base" })
            {
                Directory.Move(Path.Combine(Assert.Single(Directory.GetDirectories(scratch["archive"])), part), scratch[$"deleted{part}"]);
                await one.Member.Client.PutAsync("a", "2");
                await one.Observer.SeesAsync("warning archive-copy-lost");
                await one.SkipAsync(TimeSpan.FromHours(1));
                await one.Observer.SeesOnlyAsync();
            }
        });
    }

    [HurriedFact]
    public async Task The_audit_log_loses_lines()
    {
        using Scratch scratch = new();
        LogFolder logs = new(scratch["logs"]);
        await HurriedMember.RunAsync([logs.Flag], async one =>
        {
            logs.Block();
            await Eventually.TrueAsync("a line is lost", async _ =>
            {
                await Task.WhenAll(Enumerable.Range(0, 10).Select(batch => PutBatchAsync(one, batch, keyBytes: 250)));
                return await one.Member.MetricAsync("tenet_audit_lost_lines_total") > 0;
            });
            await one.Observer.SeesOnlyAsync("critical audit-log-blocked", "warning audit-lines-lost");

            logs.Unblock();
            one.Hurry(30);
            await one.Observer.SeesOnlyAsync("info audit-lines-lost");
            await one.SkipAsync(TimeSpan.FromHours(1));
            await one.Observer.SeesOnlyAsync();
        });
    }

    private static Http2Caller Watching(HurriedMember one)
    {
        Http2Caller caller = Http2Caller.Open(new(one.Member.ClientUrl));
        caller.Headers(1, HeaderBlock.Call(HeaderBlock.Watch));
        caller.Data(1, GrpcClient.Frame(new WatchRequest { CreateRequest = new() { Key = Key("k") } }), last: false);
        caller.ReadUntil(() => caller[1].DataBytes > 0 || caller[1].IsOver);
        return caller;
    }

    private static Task<GrpcReply<TxnResponse>> PutBatchAsync(HurriedMember one, int batch, int keyBytes) => one.Member.Client.TxnAsync(new TxnRequest
    {
        Success = { Enumerable.Range(0, 100).Select(i => new RequestOp { RequestPut = new() { Key = Key($"many/{batch}/{i}/".PadRight(keyBytes, 'k')) } }) },
    });
}
