using Google.Protobuf;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Limits;

/// <summary>A full key index takes more than half of the heap, so two do not fit.</summary>
public sealed class FullFollowerTests
{
    private const int KeysAtOnce = 2_000;

    private static readonly ClusterSettings Settings = ClusterSettings.SmallSnapshots with
    {
        TransactionOperationsMax = KeysAtOnce,
        ElectionMilliseconds = 3_000,
        TenetFlags = ["--memory-limit=320MiB"],
    };

    [Fact]
    [Trait("Run", "Long")]
    public Task A_follower_with_a_full_index_installs_a_snapshot() =>
        Cluster.RunAsync(Settings, [Binaries.Subject, Binaries.Subject, Binaries.Subject], static async cluster =>
        {
            ClusterMember leader = await cluster.LeaderAsync();
            ClusterMember follower = cluster.Members.First(member => member != leader);
            int keys = await FillAsync(leader);
            await cluster.ConvergedAsync();
            await Cluster.StopAsync(follower);
            long revision = 0;
            for (int i = 0; i < 200; i++)
                revision = (await leader.Client.DeleteAsync(new DeleteRangeRequest { Key = KeyOf(--keys) })).Value.Header.Revision;

            int logged = follower.Log.Length;
            await follower.RestartAsync();
            await Eventually.TrueAsync("the follower has caught up", async _ =>
            {
                RangeRequest request = new() { Key = KeyOf(--keys), Serializable = true };
                RangeResponse found = (await follower.Client.RangeAsync(request)).Value;
                Assert.Equal(request.Key, Assert.Single(found.Kvs).Key);
                return found.Header.Revision == revision;
            });

            await cluster.ConvergedAsync();
            Assert.Contains("moved the key index to a temporary file", follower.Log[logged..], StringComparison.Ordinal);
            Assert.Empty(Directory.GetFiles(follower.DataDirectory, "db.tmp.index*", SearchOption.AllDirectories));
        });

    private static async Task<int> FillAsync(ClusterMember leader)
    {
        for (int keys = 0; ; keys += KeysAtOnce)
        {
            TxnRequest puts = new() { Success = { Enumerable.Range(keys, KeysAtOnce).Select(static i => new RequestOp { RequestPut = new() { Key = KeyOf(i) } }) } };
            GrpcReply<TxnResponse> reply = await leader.Client.TxnAsync(puts);
            if (reply.Status == 0)
                continue;
            LimitedMember.AssertRefused(reply, 8, "keys, revisions and leases fill the memory limit");
            return keys;
        }
    }

    // In no order, and with little in common.
    private static ByteString KeyOf(int number) => LimitedMember.Key($"{unchecked((uint)number * 2654435761):x8}".PadRight(200, 'k'));
}
