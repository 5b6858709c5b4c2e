using System.Buffers.Binary;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;
using static Tenet.Protocol.Etcdserverpb.RangeRequest.Types;

namespace Tenet.State.Tests.Apply;

/// <summary>A list of keys comes from the index and the leases, and must equal the records.</summary>
public sealed class KeysOnlyTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_list_of_keys_equals_the_records_without_their_values(ulong seed)
    {
        SeededRandom random = new(seed);
        using StateFixture leader = new();
        using StateFixture follower = new();
        for (int step = 1; step <= 1_500; step++)
        {
            Change(leader, random);
            if (step % 500 == 0)
                follower.Install(leader.Image(), leader);
            if (step % 10 == 0)
                AssertSameKeys(random.Chance(0.5) ? leader : follower, random);
        }
    }

    [Theory]
    [InlineData(SortOrder.None, false)]
    [InlineData(SortOrder.Descend, false)]
    [InlineData(SortOrder.None, true)]
    public void A_list_of_keys_reads_no_value(SortOrder order, bool isInstalled)
    {
        using StateFixture leader = new();
        using StateFixture follower = new();
        leader.Grant(7, 60);
        leader.Put("a", "MARK" + new string('.', 15_000), lease: 7);
        leader.Put("b", "small");
        leader.Backend.CommitNow();
        StateFixture state = isInstalled ? follower : leader;
        if (isInstalled)
            follower.Install(leader.Image(), leader);
        state.Files.FlipBit("/member/db", state.Files.ReadFile("/member/db").AsSpan().IndexOf("MARK"u8), 0);

        Assert.Equal([7, 0], List(state, All(keysOnly: true, order)).OrderBy(static pair => pair.Key.ToStringUtf8()).Select(static pair => pair.Lease));
        Assert.Throws<CorruptionException>(() => List(state, All(keysOnly: false, order)));
    }

    [Fact]
    public void A_key_whose_lease_is_gone_still_names_it()
    {
        StateFixture before = new();
        before.Grant(7, 60);
        before.Put("a", "1", lease: 7);
        byte[] id = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(id, 7);
        before.Backend.Delete(Bucket.Lease, id);
        using StateFixture state = before.Reopen();

        Assert.Equal(7, Assert.Single(List(state, All(keysOnly: true))).Lease);
    }

    [Fact]
    public async Task A_list_beside_a_writer_has_the_lease_of_each_version()
    {
        using StateFixture state = new();
        for (long lease = 1; lease <= 3; lease++)
            state.Grant(lease, 60);
        Task writing = Task.Run(() =>
        {
            for (int put = 0; put < 30_000; put++)
                state.Put($"k{put % 3}", "", lease: (put / 3 + 1) % 4);
        });

        while (!writing.IsCompleted)
            Assert.All(List(state, All(keysOnly: true)), static pair => Assert.Equal(pair.Version % 4, pair.Lease));
        await writing;
    }

    private static void Change(StateFixture state, SeededRandom random)
    {
        (string key, long lease) = ($"k{random.Next(900)}", random.Next(1, 6));
        _ = random.Next(100) switch
        {
            < 10 => state.Grant(lease, 60),
            < 11 => state.Revoke(lease),
            < 16 => state.Delete(key),
            _ => state.Put(key, "value", random.Chance(0.5) ? lease : 0),
        };
    }

    private static void AssertSameKeys(StateFixture state, SeededRandom random)
    {
        RangeRequest request = All(keysOnly: false, (SortOrder)random.Next(3));
        int newest = (int)state.Store.CurrentRevision;
        request.Revision = random.Chance(0.5) ? 0 : random.Next(1, newest + 1);
        request.Limit = random.Chance(0.5) ? 0 : random.Next(300);
        request.MinModRevision = random.Chance(0.8) ? 0 : random.Next(newest);
        KeyValue[] expected = [.. List(state, request).Select(static pair => new KeyValue(pair) { Value = ByteString.Empty })];
        request.KeysOnly = true;
        Assert.Equal(expected, List(state, request));
    }

    private static RangeRequest All(bool keysOnly, SortOrder order = SortOrder.None) =>
        new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), KeysOnly = keysOnly, SortOrder = order };

    private static KeyValue[] List(StateFixture state, RangeRequest request)
    {
        using RangeResult result = new KvExecutor(state.Store, state.Lessor).Range(request).Response!;
        return [.. result.ToResponse().Kvs];
    }
}
