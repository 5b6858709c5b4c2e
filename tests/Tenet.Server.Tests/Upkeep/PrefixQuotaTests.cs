using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;
using Tenet.Server.Features.Quotas;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Upkeep;

/// <summary>A full prefix refuses growth, and nothing else.</summary>
public sealed class PrefixQuotaTests : IDisposable
{
    private TestMember _member = TestMember.Started();

    public void Dispose() => _member.Dispose();

    [Fact]
    public void Only_growth_of_a_full_prefix_is_refused_and_never_reaches_the_log()
    {
        _member.Put("/a/1", "one");
        _member.Put("/a/2", "two");
        Set("/a/", bytes: 10);
        ulong index = _member.Member.Engine.State.AppliedIndex;
        Assert.StartsWith("prefix quota exceeded: '/a/' may have 10 bytes.", Refusal(Put("/a/1", "one" + new string('x', 4_097))), StringComparison.Ordinal);
        Assert.Equal(StatusCode.ResourceExhausted, Assert.Throws<RefusalException>(() => _member.Put("/a/3", "")).Error.Code);
        Assert.Equal(index, _member.Member.Engine.State.AppliedIndex);

        // Revision and version get a second byte meanwhile.
        for (int i = 100; i < 240; i++)
            _member.Put("/a/1", $"{i}");
        _member.Put("/a", "beside");
        _member.Put("/a0", "beside");
        Assert.Null(Refusal(new RequestOp { RequestPut = new PutRequest { Key = Bytes("/a/1"), IgnoreValue = true } }));
        Assert.Equal(1, _member.Delete("/a/2").Deleted);
        Assert.Empty(_member.Member.Engine.Data.Alarms.All);

        _member.Run(_member.Member.CallAsync(Routes.QuotaDelete, new() { Prefix = Bytes("/a/") }, _member.Call));
        _member.Put("/a/3", "");
    }

    [Theory]
    [InlineData(100_000, 100_000, 64 << 10, 1 << 20)]
    [InlineData(2_400_000, 1_010_000, 101_000, 1_200_000)]
    public void Existing_keys_grow_within_a_bound_and_objects_that_are_being_deleted_within_a_larger_one(int stored, int limit, int ordinary, int terminating)
    {
        const int Keys = 100;
        int[] lengths = [.. Enumerable.Repeat(stored / Keys, Keys)];
        for (int key = 0; key < Keys; key++)
            _member.Put($"/a/{key}", new string(' ', lengths[key]));
        Set("/a/", bytes: limit);
        long start = List()[0].Bytes;

        // What is freed can be used again, and another quota's change gives no new reserve.
        for (int round = 1; round <= 2; round++)
        {
            Assert.InRange(Grow("") - start, ordinary - 4_000, ordinary);
            _member.Put("/a/0", new string(' ', lengths[0] -= 4_000));
            Set("/other/", keys: round);
        }

        Assert.InRange(Grow("""{"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"}}""") - start, terminating - 4_000, Math.Max(terminating, start / 2));
        _member.Put("/a/0", new string('x', lengths[0]));

        long Grow(string beginning)
        {
            for (int write = 0; write < 400; write++)
            {
                int key = write % Keys;
                if (Refusal(Put($"/a/{key}", beginning.PadRight(lengths[key] + 4_000))) is not null)
                    break;
                lengths[key] += 4_000;
            }

            return List()[0].Bytes;
        }
    }

    [Fact]
    public void Moving_a_key_to_a_new_name_gives_no_new_reserve()
    {
        _member.Put("/a/0/", "");
        Set("/a/", bytes: 1);
        int moves = Enumerable.Range(1, 30).TakeWhile(i => Refusal(Delete($"/a/{i - 1}/"), Put($"/a/{i}/", new string('x', i * 4_000))) is null).Count();
        Assert.Equal(16, moves);
    }

    [Fact]
    public void The_overshoot_of_concurrent_writers_leaves_the_reserve_free()
    {
        Set("/a/", bytes: 5_000);
        string value = new('x', 3_000);
        _member.Run(Task.WhenAll(Enumerable.Range(0, 50).Select(i => _member.Member.Kv.Put(TestMember.PutRequest($"/a/{i}", value), _member.Call).AsTask())));
        Assert.Equal(50, List()[0].Keys);
        Assert.Null(Refusal(Put("/a/0", value + value)));
    }

    [Fact]
    public void All_members_share_one_reserve()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.Put(cluster.Leader, "k", "");
        cluster.Run(cluster.Leader.Running.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes("k"), Bytes = 1 }, cluster.Call));
        cluster.Settle();
        for (int i = 1; i <= 16; i++)
            cluster.Put(cluster.Leader, "k", new string('x', i * 4_000));
        cluster.Settle();
        Assert.All(cluster.Members, member =>
            Assert.Contains("make them smaller", Assert.Throws<RefusalException>(() => cluster.Put(member, "k", new string('x', 68_000))).Error.Message, StringComparison.Ordinal));
    }

    [Fact]
    public void A_refusal_advises_deletions_only_if_they_can_help()
    {
        Set("/a/", bytes: 100);
        _member.Put("/a/1", "");
        Assert.Contains("This write alone needs more", Refusal(Put("/a/2", new string('x', 87))), StringComparison.Ordinal);
        Assert.EndsWith("Delete keys there, or have root raise the limit with 'tenetctl quota set /a/ --bytes SIZE'", Refusal(Put("/a/2", new string('x', 86))), StringComparison.Ordinal);
        _member.Delete("/a/1");
        _member.Put("/a/2", new string('x', 86));
        Assert.Equal(100, List()[0].Bytes);
    }

    [Fact]
    public void A_transaction_counts_with_the_sum_of_its_chosen_path()
    {
        Set("/a/", keys: 3);
        Set("/a/b/", keys: 1);
        _member.Put("/a/b/1", "");
        Assert.Contains("'/a/b/' may have 1 keys", Refusal(If(true, If(true, Put("/a/b/2")))), StringComparison.Ordinal);
        Assert.Contains("'/a/' may have 3 keys", Refusal(Put("/a/1"), If(true, Put("/a/2")), Put("/a/c"), Put("/z")), StringComparison.Ordinal);
        Assert.Null(Refusal(If(false, Put("/a/b/2")), If(true, Put("/a/1"), Put("/a/2"))));
        Assert.Null(Refusal(Put("/a/3"), Delete("/a/1")));
        Assert.NotNull(Refusal(Put("/a/4"), Put("/a/5"), Delete("/a/2"), If(true, Delete("/a/2"))));
        Assert.Equal([3, 1], List().Select(static fill => fill.Keys));
    }

    [Fact]
    public void The_fill_equals_the_keys_also_if_they_change_during_the_count_and_after_a_restart()
    {
        SeededRandom random = new(1);
        for (int batch = 0; batch < 20; batch++)
            Assert.Null(Refusal([.. Enumerable.Range(batch * 100, 100).Select(static number => Put($"/{number}"))]));
        foreach (string prefix in new[] { "/", "/1", "/10", "/15", "/2", "/none" })
        {
            List<Task> calls = [_member.Member.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes(prefix), Keys = 1 << 20 }, _member.Call).AsTask()];
            for (int i = 0; i < 50; i++)
            {
                string key = $"/{random.Next(100, 3_000)}";
                calls.Add(_member.Member.Kv.Txn(new() { Success = { random.Chance(0.3) ? Delete(key) : Put(key, new string('v', random.Next(300))) } }, _member.Call).AsTask());
                _member.Round();
            }

            _member.Run(Task.WhenAll(calls));
            _member.Run(_member.Member.Kv.Compact(new() { Revision = _member.Put("other", "").Header.Revision }, _member.Call));
        }

        QuotaFill[] fills = List();
        Assert.All(fills, fill =>
        {
            RangeResponse found = _member.Range(new() { Key = fill.Quota.Prefix, RangeEnd = PrefixRange.EndOf(fill.Quota.Prefix) });
            Assert.Equal((found.Count, found.Kvs.Sum(static pair => pair.CalculateSize())), (fill.Keys, fill.Bytes));
        });
        _member.Dispose();
        _member = TestMember.Started(_member.Disk);
        _member.RunFor(TimeSpan.FromMilliseconds(100));
        Assert.Equal(fills, List());
    }

    [Fact]
    public void Quotas_are_bounded()
    {
        EtcdError Refused(string prefix, long bytes, long keys) => Assert.Throws<RefusalException>(() => Set(prefix, bytes, keys)).Error;
        Assert.All([Refused("", 1, 1), Refused("a", 0, 0), Refused("a", -1, 1), Refused(new string('a', 1_025), 1, 1)], static error => Assert.Equal(QuotaErrors.BadQuota, error));
        for (int i = 0; i < 127; i++)
            Set($"{i,1024}", keys: 1);
        Assert.Equal(QuotaErrors.TooManyQuotas, Refused($"{127,1024}", 0, 1));
        Assert.Equal(QuotaErrors.QuotaUnknown, _member.Refused(() => _member.Member.CallAsync(Routes.QuotaDelete, new() { Prefix = Bytes("a") }, _member.Call)));
    }

    [Fact]
    public void A_stored_record_with_a_quota_is_read()
    {
        ClusterRecord record = ClusterRecord.Parser.ParseFrom(Convert.FromHexString("08011001" + "3a0a" + "0a032f612f" + "10e807" + "1805"));
        Set("/a/", bytes: 1_000, keys: 5);
        Assert.Equal(record, _member.Member.Engine.Data.Members.Record.Current);
    }

    [Fact]
    public void A_member_that_was_down_gets_the_quota_with_a_snapshot()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 5 });
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest away = cluster.FollowerOf(leader);
        cluster.Run(leader.Running.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes("k"), Keys = 1 }, cluster.Call));
        cluster.Settle();
        away.Stop();
        cluster.Run(leader.Running.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes("k"), Keys = 50 }, cluster.Call));
        cluster.PutMany(leader, 150);
        away.Start();
        cluster.Settle();
        Assert.NotEqual(0, cluster.Network.SnapshotsDelivered);
        Assert.Contains("may have 50 keys", Assert.Throws<RefusalException>(() => cluster.Put(away, "k-more", "")).Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Beside_etcd_no_quota_is_added_but_one_can_be_raised_and_deleted()
    {
        TestCluster cluster = TestCluster.Started();
        Member leader = cluster.Leader.Running;
        cluster.Run(leader.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes("a"), Keys = 1 }, cluster.Call));
        cluster.Network.Kind = PeerKind.Etcd;
        EtcdError refusal = Assert.Throws<RefusalException>(() => cluster.Run(leader.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes("b"), Keys = 1 }, cluster.Call))).Error;
        Assert.Matches("the member n. cannot keep", refusal.Message);
        cluster.Run(leader.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes("a"), Keys = 2 }, cluster.Call));
        cluster.Run(leader.CallAsync(Routes.QuotaDelete, new() { Prefix = Bytes("a") }, cluster.Call));
        Assert.Empty(cluster.Run(leader.CallAsync(Routes.QuotaList, new(), cluster.Call)).Quotas);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void A_member_that_has_missed_a_change_refers_to_another_and_agrees_again_after_the_next()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest behind = cluster.FollowerOf(cluster.Leader);
        void SetAt(ClusterMemberUnderTest member, string prefix) =>
            cluster.Run(member.Running.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes(prefix), Keys = 1 }, cluster.Call));
        SetAt(cluster.Leader, "a");
        cluster.Settle();

        // So it is after etcd has applied that entry to the member's data.
        behind.Running.Engine.Data.Members.Record.Replace(_member.Member.Engine.Data.Members.Record);
        Assert.Matches("has missed changes of the quotas: give the command to the member n.", Assert.Throws<RefusalException>(() => SetAt(behind, "b")).Error.Message);

        SetAt(cluster.Leader, "b");
        SetAt(behind, "c");
        cluster.Settle();
        Assert.All(cluster.Members, member => Assert.Equal(3, cluster.Run(member.Running.CallAsync(Routes.QuotaList, new(), cluster.Call)).Quotas.Count));
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static RequestOp Put(string key, string value = "") => new() { RequestPut = TestMember.PutRequest(key, value) };

    private static RequestOp Delete(string prefix) => new() { RequestDeleteRange = new() { Key = Bytes(prefix), RangeEnd = PrefixRange.EndOf(Bytes(prefix)) } };

    private static RequestOp If(bool holds, params RequestOp[] operations) =>
        new() { RequestTxn = new() { Compare = { new Compare { Key = Bytes("missing"), Version = holds ? 0 : 1 } }, Success = { operations } } };

    private void Set(string prefix, long bytes = 0, long keys = 0) =>
        _member.Run(_member.Member.CallAsync(Routes.QuotaSet, new() { Prefix = Bytes(prefix), Bytes = bytes, Keys = keys }, _member.Call));

    private QuotaFill[] List() => [.. _member.Run(_member.Member.CallAsync(Routes.QuotaList, new(), _member.Call)).Quotas];

    private string? Refusal(params RequestOp[] operations) =>
        ((RefusalException?)Record.Exception(() => _member.Run(_member.Member.Kv.Txn(new() { Success = { operations } }, _member.Call))))?.Error.Message;
}
