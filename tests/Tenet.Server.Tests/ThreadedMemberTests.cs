using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Requests;
using Tenet.Server.Tests.Support;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tests;

public sealed class ThreadedMemberTests : IDisposable
{
    private readonly string _directory = Path.Combine(Path.GetTempPath(), $"tenet-server-{Environment.ProcessId}-{Guid.NewGuid():n}");

    public void Dispose()
    {
        if (Directory.Exists(_directory))
            Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Many_callers_on_a_real_disk_get_one_order_and_a_restart_finds_it()
    {
        using TestCall call = new();
        await using (Member member = await Started())
        {
            await Task.WhenAll(Enumerable.Range(0, 32).Select(caller => Task.Run(async () =>
            {
                for (int i = 0; i < 50; i++)
                {
                    PutResponse put = await member.Kv.Put(TestMember.PutRequest($"c{caller}", $"{i}"), call);
                    using RangeResult read = await member.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8($"c{caller}") }, call);
                    RangeResponse response = read.ToResponse();
                    Assert.Equal($"{i}", response.Kvs[0].Value.ToStringUtf8());
                    Assert.Equal(put.Header.Revision, response.Kvs[0].ModRevision);
                }
            })));
            Assert.False(member.Failure.IsCompleted);
        }

        await using Member again = await Started();
        using RangeResult all = await again.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("c"), RangeEnd = ByteString.CopyFromUtf8("d") }, call);
        RangeResponse found = all.ToResponse();
        Assert.Equal(32, found.Count);
        Assert.Equal(1 + 32 * 50, found.Header.Revision);
        Assert.All(found.Kvs, pair => Assert.Equal("49", pair.Value.ToStringUtf8()));
        Assert.Null(await again.ProbeReadAsync(serializable: false, CancellationToken.None));
    }

    [Fact]
    public async Task A_long_count_of_the_space_ends_when_its_caller_has_gone_and_holds_up_no_compaction()
    {
        await using Member member = await Started();
        using TestCall call = new();
        using TestCall gone = new();
        gone.Cancel();
        for (int batch = 0; batch < 40; batch++)
            await member.Kv.Txn(new() { Success = { Enumerable.Range(0, 100).Select(i => new RequestOp { RequestPut = TestMember.PutRequest($"{batch}/{i}", "v") }) } }, call);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await member.CallAsync(Routes.Space, new(), gone));

        await member.Kv.Compact(new() { Revision = 41, Physical = true }, call).AsTask().WaitAsync(Eventually.Limit);
        Assert.Equal(4_000, (await member.CallAsync(Routes.Space, new(), call)).Total.Keys);
    }

    [Fact]
    public async Task A_turn_that_fails_stops_the_member_with_one_line_and_refuses_who_waits()
    {
        await using Member member = await Started();
        using TestCall call = new();
        await member.Kv.Put(TestMember.PutRequest("a", "1"), call);

        // Entries are missing between what was applied and the next one: the apply loop finds the log contradicting itself.
        member.Engine.State.AppliedIndex -= 3;
        await Assert.ThrowsAnyAsync<Exception>(async () => await member.Kv.Put(TestMember.PutRequest("a", "2"), call));
        string line = await member.Failure.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.StartsWith("the member stops: an internal invariant was violated", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_member_that_gains_a_peer_under_load_splits_its_threads_and_loses_nothing()
    {
        using TestCall call = new();
        State.Members.ClusterMember learner = new(7, ["http://127.0.0.1:1"], true, "", []);
        await using (Member member = await Started())
        {
            Task writing = Write(member, call, 0, 100);
            State.Apply.ApplyOutcome added = await member.Engine.Requests.Proposals.SubmitChangeAsync(
                new Raft.ConfChange(null, Raft.ConfChangeType.AddLearnerNode, 7, State.Members.MemberJson.Write(learner)), null);
            Assert.Null(added.Error);
            await writing;
            Assert.False(member.Engine.State.LeadsAlone);
            await Write(member, call, 100, 200);
            Assert.False(member.Failure.IsCompleted);
        }

        await using Member again = await Started();
        await Write(again, call, 200, 220);
        using RangeResult all = await again.Kv.Range(
            new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l"), CountOnly = true }, call);
        Assert.Equal(220, all.ToResponse().Count);
    }

    [Fact]
    public async Task Writes_and_short_reads_pass_a_long_range_that_waits_for_its_thread()
    {
        await using Member member = await Started();
        using TestCall call = new();
        foreach (int[] some in Enumerable.Range(0, ReadLimits.Default.LongReadKeys).Chunk(100))
            await member.Kv.Txn(new TxnRequest { Success = { some.Select(static i => new RequestOp { RequestPut = TestMember.PutRequest($"k{i}", "") }) } }, call);

        TaskCompletionSource release = new();
        Task<RangeResult> waiting;
        try
        {
            int running = 0;
            for (int i = 0; i < LongReads.DefaultThreads; i++)
                _ = member.Engine.Requests.LongReads.RunAsync(() => Interlocked.Increment(ref running) > 0 && release.Task.Wait(Timeout.Infinite), null, default).AsTask();
            await Eventually.TrueAsync("all threads for long reads are taken", () => running == LongReads.DefaultThreads);
            waiting = member.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l"), Serializable = true }, call).AsTask();

            await member.Kv.Put(TestMember.PutRequest("a", "1"), call);
            using RangeResult one = await member.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("a") }, call);
            Assert.Equal(1, one.ToResponse().Count);
            Assert.False(waiting.IsCompleted, "the long range ran on its caller's thread");
        }
        finally
        {
            release.SetResult();
        }

        using RangeResult all = await waiting.WaitAsync(Eventually.Limit);
        Assert.Equal(ReadLimits.Default.LongReadKeys, all.ToResponse().Count);
    }

    private static async Task Write(Member member, TestCall call, int from, int to)
    {
        for (int i = from; i < to; i++)
            await member.Kv.Put(TestMember.PutRequest($"k{i}", $"{i}"), call);
    }

    private async Task<Member> Started()
    {
        Member member = await Member.StartAsync(
            TestMember.Options with { DataDirectory = _directory },
            new MemberEnvironment { Files = OsFileSystem.Instance, Random = new SeededRandom(3) });
        await member.Ready.WaitAsync(TimeSpan.FromSeconds(20));
        return member;
    }
}
