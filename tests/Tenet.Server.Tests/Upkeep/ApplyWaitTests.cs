using Google.Protobuf;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.SelfHealing;
using Tenet.Server.Tests.Support;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tests.Upkeep;

/// <summary>When the apply loop waits, whatever it waits for loses at once. A follower with little memory applies what a leader with much has admitted.</summary>
public sealed class ApplyWaitTests
{
    /// <summary>Each row puts something in the way, runs the story that makes the apply loop wait, and says what has become of it.</summary>
    private static readonly Dictionary<string, Action<ApplyWaitTests>> Rows = new()
    {
        ["a compaction that rests"] = static test => test.WithLongRests(),
        ["a compaction, and a slow reader"] = static test => test.WithSlowReader(),
        ["a compaction, and a scan of the member"] = static test => test.WithScan(),
        ["a compaction, and a hash"] = static test => test.WithHash(),
        ["a compaction, and a defragmentation"] = static test => test.WithDefragmentation(besideSnapshot: false),
        ["a compaction, a defragmentation, and a snapshot for a follower"] = static test => test.WithDefragmentation(besideSnapshot: true),
        ["a compaction, and a backup"] = static test => test.WithBackup(),
        ["a compaction, and an index in a file"] = static test => test.WithSpilledIndex(),
        ["a compaction of a damaged database"] = static test => test.WithDamage(),
        ["a commit that takes its time"] = static test => test.WithCalmCommit(),
        ["a commit that takes its time, before a leader's snapshot"] = static test => test.WithCalmCommitBeforeSnapshot(),
        ["a commit, and an optional file"] = static test => test.WithHangingFile(),
        ["a commit, and the end of a defragmentation"] = static test => test.WithLargeRest(),
    };

    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly ClusterMemberUnderTest _leader;
    private readonly ClusterMemberUnderTest _tight;

    public ApplyWaitTests()
    {
        _leader = _cluster.Leader;
        _tight = _cluster.FollowerOf(_leader);
        Restart(_tight.Options with { MemoryLimit = 2 << 20 });
    }

    public static TheoryData<string> Waits => [.. Rows.Keys];

    private MemberEngine Engine => _tight.Running.Engine;

    private MemberData Data => Engine.Data;

    [Theory]
    [MemberData(nameof(Waits))]
    public void Whatever_the_apply_loop_waits_for_loses_at_once(string wait) => Rows[wait](this);

    [Fact]
    public void A_hash_keeps_a_compaction_waiting_for_as_long_as_the_apply_loop_does_not_wait()
    {
        _cluster.Put(_leader, "k", "old");
        _cluster.Settle();
        Outcome<HashKvResult> hash = HashAround(() =>
        {
            Compact(_cluster.Put(_leader, "k", "new").Header.Revision);
            _cluster.RunFor(TimeSpan.FromSeconds(65));
            Assert.True(Data.Store.HasCompactionWork);
        });
        Assert.False(hash.IsRefused);
    }

    [Fact]
    public void A_member_whose_awaited_compaction_meets_damage_starts_again_and_heals()
    {
        // The compaction has to copy the damaged leaf. The large values keep other writes away from it.
        _cluster.Put(_leader, "/0", "MARK-a");
        _cluster.Put(_leader, "neighbour", "stays");
        for (int i = 0; i < 6; i++)
            _cluster.Put(_leader, $"fill{i}", new string('.', 3_000));
        _cluster.CommitDatabases();
        Harm.Rot(_tight);
        _tight.Stalled = ["healing"];
        _tight.Healing.Database.ReportDamage("a wrong checksum");
        FillMemory();
        _cluster.Put(_leader, "next", "last");
        _cluster.RunUntil(() => !_tight.IsRunning, "its compaction meets the damage");

        _tight.Stalled = [];
        _tight.Heal();
        Assert.Equal("last", _cluster.Get(_tight, "next"));
        Assert.True(Data.Memory.Bytes < Data.Memory.Plan.StateBytesCeiling);
    }

    private void WithLongRests()
    {
        Restart(_tight.Options with { CompactionSleepInterval = TimeSpan.FromMinutes(1), CompactionBatchLimit = 1 });
        OutrunCompaction();
    }

    private void WithSlowReader()
    {
        PutLarge(count: 9);
        using TestCall call = new(Engine.Usage);
        var answer = _cluster.Run(_tight.Running.Kv.AnswerAsync(new RangeRequest { Key = ByteString.CopyFromUtf8("l"), RangeEnd = ByteString.CopyFromUtf8("m") }, call));
        OutrunCompaction();
        Assert.Equal(LimitErrors.RevisionLost, call.Account.ShedReason);
        answer.Cursor!.Dispose();
    }

    private void WithScan()
    {
        using PinnedView view = Data.Store.Pin(revision: 0);
        OutrunCompaction();
        Assert.Throws<ViewRevokedException>(view.ThrowIfRevoked);
    }

    private void WithHash()
    {
        _cluster.Put(_leader, "k", "v");
        _cluster.Settle();
        Assert.Equal(LimitErrors.RevisionLost, HashAround(OutrunCompaction).Error);
        _cluster.Settle();
    }

    private void WithDefragmentation(bool besideSnapshot)
    {
        Task<DefragmentResponse> defragmented = _tight.Running.Maintenance.Defragment(new(), _cluster.Call).AsTask();
        _cluster.RunUntil(() => Data.Backend.IsDefragmenting);
        _tight.Stalled = besideSnapshot ? [] : ["defragmentation"];
        using (besideSnapshot ? Data.Backend.OpenImage(forFollower: true) : null)
            OutrunCompaction();
        Assert.False(defragmented.IsCompleted);
        _tight.Stalled = [];
        _cluster.Run(defragmented);
        _cluster.Settle();
    }

    private void WithBackup()
    {
        using BackendImage backup = Data.Backend.OpenImage();
        OutrunCompaction();
        backup.Verify();
    }

    private void WithSpilledIndex()
    {
        using IDisposable spill = Data.IndexSpiller.Spill(keptBytesMax: -1)!;
        OutrunCompaction();
    }

    private void WithDamage()
    {
        _tight.Stalled = ["healing"];
        _tight.Healing.Database.ReportDamage("a wrong checksum");
        OutrunCompaction();
        Assert.False(Data.Memory.OutrunsCompaction());
    }

    private void WithCalmCommit()
    {
        SealedBatch batch = HoldCalmCommit();
        FillBatch();
        Assert.False(batch.HasTime);
    }

    private void WithCalmCommitBeforeSnapshot()
    {
        SealedBatch batch = HoldCalmCommit();
        Engine.Applying.Work.TryPost(new ApplyWork.Install(new(_tight.State.AppliedIndex + 1, _tight.State.Term, ConfState.Empty, default)));
        _cluster.Round();
        Assert.False(batch.HasTime);
    }

    private void WithHangingFile()
    {
        HostCalls writes = new(new SinkHealth(Sink.Journal));
        TaskCompletionSource disk = new();
        writes.Post(disk.Task.Wait, bytes: 0);
        CancellationToken awaited = Engine.Inboxes.ApplyWaits.Begun;
        HoldCalmCommit();
        Assert.False(awaited.IsCancellationRequested);
        FillBatch();
        writes.Flush(awaited);

        // After a flush that has used up its time, this one would not wait.
        Assert.False(writes.FlushAsync().IsCompleted);
        disk.SetResult();
    }

    private void WithLargeRest()
    {
        using BackendDefragmentation defragmentation = Data.Store.TryBeginDefragmentation()!;
        void CopyAll()
        {
            while (defragmentation.Step(1_000, 1 << 20))
            {
                // Until little is left.
            }
        }

        CopyAll();
        PutLarge(count: 6);
        _cluster.CommitDatabases();
        HoldCalmCommit();
        FillBatch();
        Assert.False(defragmentation.Switch(Engine.Inboxes.ApplyWaits.Begun));
        _tight.Stalled = [];
        _cluster.CommitDatabases();
        CopyAll();
        Assert.True(defragmentation.Switch(Engine.Inboxes.ApplyWaits.Begun));
        _cluster.Settle();
    }

    /// <summary>Deleted keys take the follower beyond its memory, and it applies the entry after their compaction only when that has freed them.</summary>
    private void OutrunCompaction()
    {
        FillMemory();
        long revision = _cluster.Put(_leader, "next", "").Header.Revision;
        _cluster.RunFor(TimeSpan.FromMilliseconds(200));
        Assert.Equal(revision, Data.Store.CurrentRevision);
    }

    private void FillMemory()
    {
        SeededRandom random = new(1);
        RequestOp Put() => new() { RequestPut = TestMember.PutRequest("/" + string.Concat(Enumerable.Range(0, 60).Select(_ => $"{random.NextUInt64():x16}")), "") };
        for (int i = 0; i < 8; i++)
            _cluster.Run(_leader.Running.Kv.Txn(new TxnRequest { Success = { Enumerable.Range(0, 100).Select(_ => Put()) } }, _cluster.Call));
        _cluster.Run(_leader.Running.Kv.DeleteRange(new() { Key = ByteString.CopyFromUtf8("/"), RangeEnd = ByteString.CopyFromUtf8("0") }, _cluster.Call));
        Compact(_cluster.Put(_leader, "last", "").Header.Revision);
        _cluster.RunUntil(() => Data.Store.HasCompactionWork);
        Assert.True(Data.Memory.OutrunsCompaction());
    }

    private Outcome<HashKvResult> HashAround(Action story)
    {
        Action? once = story;
        return Data.Store.HashVerified(0, rest: () => Interlocked.Exchange(ref once, null)?.Invoke());
    }

    private SealedBatch HoldCalmCommit()
    {
        _cluster.CommitDatabases();
        _tight.Stalled = ["commit"];
        _cluster.Put(_leader, "calm", "");
        _cluster.RunUntil(() => Engine.Inboxes.Commits.Count > 0);
        CommitJob job = Assert.Single(Engine.Inboxes.Commits.TakeAll());
        Engine.Inboxes.Commits.TryPost(job);
        Assert.True(job.Batch!.HasTime);
        return job.Batch;
    }

    private void FillBatch()
    {
        long revision = PutLarge(count: 3);
        _cluster.RunFor(TimeSpan.FromMilliseconds(200));
        Assert.True(Data.Store.CurrentRevision < revision);
    }

    private long PutLarge(int count) => Enumerable.Range(0, count).Max(i => _cluster.Put(_leader, $"large{i}", new string('v', 1_000_000)).Header.Revision);

    private void Compact(long revision) => _cluster.Run(_leader.Running.Kv.Compact(new() { Revision = revision }, _cluster.Call));

    private void Restart(MemberOptions options)
    {
        _tight.Stop();
        _tight.Options = options;
        _tight.Start();
        _cluster.Settle();
    }
}
