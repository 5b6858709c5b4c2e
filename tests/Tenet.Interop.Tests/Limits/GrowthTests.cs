using Google.Protobuf;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;
using static Tenet.Interop.Tests.Limits.LimitedMember;

namespace Tenet.Interop.Tests.Limits;

/// <summary>The limits that are reached when the data grows. Each test fills a member of its own.</summary>
public sealed class GrowthTests
{
    private const string IsFull = "keys, revisions and leases fill the memory limit";
    private const string TooManyKeys = "the request changes more keys at once than fit";
    private const int LongKeyBytes = 10_000;
    private const int KeysAtOnce = 2_000;

    private static readonly string[] Flags = ["--max-txn-ops", $"{KeysAtOnce}"];

    /// <summary>With 128 MiB, because 512 MiB take too long for the ordinary run.</summary>
    [Fact]
    [Trait("Run", "Long")]
    public Task A_full_index_refuses_growth_until_keys_are_deleted_and_compacted() => FillAndFreeAsync(128, shortKeys: 20_000);

    [Fact]
    [Trait("Run", "Long")]
    public Task A_full_index_of_235_MiB_refuses_growth_until_keys_are_deleted_and_compacted() => FillAndFreeAsync(512, shortKeys: 640_000);

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_deletion_of_760_000_keys_is_refused_and_one_of_710_000_is_carried_out()
    {
        await using LimitedMember limited = await StartAsync(512, Flags);
        await limited.AssertSurvivesAsync(static async member =>
        {
            await PutShortKeysAsync(member, 760_000);
            AssertRefused(await member.Client.DeleteAsync(Deletion(ShortKey(0), ShortKey(760_000))), 8, TooManyKeys);
            Assert.Equal(710_000, (await member.Client.DeleteAsync(Deletion(ShortKey(0), ShortKey(710_000)))).Value.Deleted);
        });
        await limited.AssertServesAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task With_upkeep_history_never_fills_the_index()
    {
        await using LimitedMember limited = await StartAsync(96, [.. Flags, "--upkeep=auto"]);
        await limited.AssertSurvivesAsync(static async member =>
        {
            for (int round = 0; round < 200; round++)
                await PutShortKeysAsync(member, 10_000);
        });
        Assert.True(await limited.MetricAsync("etcd_debugging_mvcc_compact_revision") > 1);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task The_values_of_keys_with_a_lease_do_not_stay_in_memory()
    {
        await using LimitedMember limited = await StartAsync(64);
        await limited.AssertSurvivesAsync(static async member =>
        {
            Assert.Equal(0, (await member.Client.GrantAsync(7, 600)).Status);
            PutRequest put = new() { Value = ByteString.CopyFrom(new byte[1_000_000]), Lease = 7 };
            for (int i = 0; i < 80; i++)
            {
                put.Key = ShortKey(i);
                Assert.Equal("", (await member.Client.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestPut = put } } })).Text);
            }
        });
        await limited.AssertServesAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public Task A_lease_takes_no_more_keys_than_its_revocation_can_delete() => FillLeaseAsync(96, expectedKeys: 51_000);

    [Fact]
    [Trait("Run", "Long")]
    public Task A_lease_takes_270_000_keys_with_512_MiB() => FillLeaseAsync(512, expectedKeys: 270_000);

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_snapshot_that_is_not_read_is_cut_off_before_the_quota_is_reached()
    {
        const int Quota = 64 * Mebibyte;
        await using LimitedMember member = await StartAsync(512, "--quota-backend-bytes", $"{Quota}");
        await member.PutAsync("first", 1_000_000);
        using Http2Caller caller = member.OpenWithWindow(1);
        caller.Headers(1, HeaderBlock.Call("/etcdserverpb.Maintenance/Snapshot"));
        caller.Data(1, GrpcClient.Frame(new SnapshotRequest()));
        caller.ReadUntil(() => caller[1].DataBytes > 0);

        // A hash commits, so that the size of the file is known after each put.
        for (int i = 0; (await member.Client.StatusAsync()).Value.DbSize < Quota / 8 * 5; i++)
        {
            await member.PutAsync($"more/{i}", 1_000_000);
            Assert.Equal(0, (await member.Client.Grpc.CallAsync<HashResponse>("/etcdserverpb.Maintenance/Hash", new HashRequest())).Status);
        }

        await Eventually.TrueAsync("the snapshot is cut off", () => member.Server.Log.Contains("cut off a snapshot", StringComparison.Ordinal));
        AssertCutOff(caller.ReadToEnd(1), "the snapshot was cut off");
        await member.AssertServesAsync();
    }

    private static async Task FillLeaseAsync(int mebibytes, int expectedKeys)
    {
        await using LimitedMember limited = await StartAsync(mebibytes, Flags);
        await limited.AssertSurvivesAsync(async member =>
        {
            Assert.Equal(0, (await member.Client.GrantAsync(7, 600)).Status);
            int keys = 0;
            GrpcReply<TxnResponse> reply;
            while ((reply = await member.Client.TxnAsync(Puts(keys, KeysAtOnce, ShortKey, lease: 7))).Status == 0)
                keys += KeysAtOnce;
            AssertRefused(reply, 8, "the lease has as many keys as this member can delete at once");
            Assert.InRange(keys, 0.9 * expectedKeys, 1.1 * expectedKeys);

            // Others can write, until they would take the memory that the revocation needs.
            int longKeys = 0;
            while ((reply = await member.Client.TxnAsync(Puts(longKeys, 50, LongKey))).Status == 0)
                longKeys += 50;
            AssertRefused(reply, 8, IsFull);
            Assert.NotEqual(0, longKeys);

            Assert.Equal(0, (await member.Client.Grpc.CallAsync<LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = 7 })).Status);
            Assert.Equal(0, (await member.Client.RangeAsync(Below("short"))).Value.Count);
            await Eventually.TrueAsync("puts are taken again", async complaint => await member.Client.PutAsync("one more", "1") is var put && (put.Status == 0 || complaint.Note(put.Text)));
        });
    }

    private static async Task FillAndFreeAsync(int mebibytes, int shortKeys)
    {
        await using LimitedMember member = await StartAsync(mebibytes, Flags);
        await member.AssertSurvivesAsync(_ => FillAndFreeAsync(member, mebibytes, shortKeys));
    }

    private static async Task FillAndFreeAsync(LimitedMember member, int mebibytes, int shortKeys)
    {
        double bound = Mebibyte * Math.Max(mebibytes * 0.75 / 5, (mebibytes * 0.75 - 48) * 0.7);
        await PutShortKeysAsync(member, shortKeys);
        RangeRequest sorted = Below("short");
        (sorted.SortTarget, sorted.SortOrder, sorted.KeysOnly) = (RangeRequest.Types.SortTarget.Mod, RangeRequest.Types.SortOrder.Descend, true);
        Assert.Equal(shortKeys, (await member.Client.RangeAsync(sorted)).Value.Kvs.Count);

        int longKeys = 0;
        GrpcReply<TxnResponse> reply;
        while ((reply = await member.Client.TxnAsync(Puts(longKeys, 50, LongKey))).Status == 0)
        {
            longKeys += 50;
            Assert.True((double)longKeys * LongKeyBytes < 1.1 * bound, $"{longKeys} long keys were taken");
        }

        AssertRefused(reply, 8, IsFull);
        Assert.InRange(await member.MetricAsync("tenet_memory_state_bytes"), 0.99 * bound, 1.1 * bound);
        AssertRefused(await member.Client.PutAsync("one more", "1"), 8, IsFull);
        AssertRefused(await member.Client.GrantAsync(0, 60), 8, IsFull);

        // kube-apiserver compacts only after this transaction.
        TxnRequest announcement = Puts(0, 1, static _ => Key("compact_rev_key"));
        announcement.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = Key("compact_rev_key") } });
        Assert.True((await member.Client.TxnAsync(announcement)).Value.Succeeded);

        // The index leaves little for one request.
        GrpcReply<RangeResponse> sortedAgain = await member.Client.RangeAsync(sorted);
        if (48.0 * shortKeys > (mebibytes * 0.75 * 0.75 * Mebibyte - bound) / 2)
            AssertRefused(sortedAgain, 8, "sorting so many keys does not fit");
        else
            Assert.Equal(shortKeys, sortedAgain.Value.Kvs.Count);
        sorted.Limit = 10;
        Assert.Equal(10, (await member.Client.RangeAsync(sorted)).Value.Kvs.Count);
        DeleteRangeRequest all = Deletion(LongKey(0), LongKey(longKeys));
        AssertRefused(await member.Client.DeleteAsync(all), 8, TooManyKeys);
        AssertRefused(await member.Client.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestDeleteRange = all } } }), 8, TooManyKeys);

        long revision = 0;
        for (int from = 0; from < longKeys / 8; from += 50)
        {
            DeleteRangeResponse deleted = (await member.Client.DeleteAsync(Deletion(LongKey(from), LongKey(from + 50)))).Value;
            Assert.Equal(50, deleted.Deleted);
            revision = deleted.Header.Revision;
        }

        Assert.Equal(0, (await member.Client.CompactAsync(revision)).Status);
        await Eventually.TrueAsync("puts are taken again", async complaint => await member.Client.PutAsync("one more", "1") is var put && (put.Status == 0 || complaint.Note(put.Text)));
        Assert.Equal(0, (await member.Client.GrantAsync(0, 60)).Status);
    }

    private static async Task PutShortKeysAsync(LimitedMember member, int keys)
    {
        for (int from = 0; from < keys; from += KeysAtOnce)
            Assert.True((await member.Client.TxnAsync(Puts(from, KeysAtOnce, ShortKey))).Value.Succeeded);
    }

    private static ByteString ShortKey(int number) => Key($"short/{number:d10}");

    private static ByteString LongKey(int number) => Key($"long/{number:d10}".PadRight(LongKeyBytes, 'k'));

    private static DeleteRangeRequest Deletion(ByteString from, ByteString end) => new() { Key = from, RangeEnd = end };

    private static TxnRequest Puts(int from, int count, Func<int, ByteString> keyOf, long lease = 0) =>
        new() { Success = { Enumerable.Range(from, count).Select(number => new RequestOp { RequestPut = new PutRequest { Key = keyOf(number), Lease = lease } }) } };
}
