using System.Globalization;
using Google.Protobuf;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Clusters;

/// <summary>What a few callers ask of the leader is their own affair: the cluster keeps its leader, and others write meanwhile.</summary>
public sealed class HeavyReadTests
{
    private const int Keys = 90_000;
    private const int KeysAtOnce = 1_500;
    private const int Callers = 16;
    private const int SortsOfEach = 8;

    [InteropFact]
    [Trait("Run", "Long")]
    public Task Callers_who_sort_all_keys_cost_no_leader_and_hold_up_no_write() =>
        Cluster.RunAsync(new ClusterSettings { TransactionOperationsMax = KeysAtOnce }, Composition.Programs(Composition.TTT), async cluster =>
        {
            ClusterMember leader = await cluster.LeaderAsync();
            for (int first = 0; first < Keys; first += KeysAtOnce)
                Assert.Equal(0, (await leader.Client.TxnAsync(Puts(first))).Status);
            leader = await cluster.LeaderAsync();
            ulong term = (await leader.StatusAsync()).RaftTerm;

            using EtcdClient writer = new(cluster.Members.First(member => member != leader).ClientPort, TimeSpan.FromMinutes(1));
            Task sorting = Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => SortAsync(leader.ClientPort)));
            int puts = 0;
            for (; !sorting.IsCompleted; puts++)
                Assert.Equal(0, (await writer.PutAsync("p", "1")).Status);
            await sorting;

            Assert.Equal(term, (await (await cluster.LeaderAsync()).StatusAsync()).RaftTerm);

            // Counted in sorts and not in seconds, because a busy machine slows both. A put that queued behind the readers would last 16 sorts.
            Assert.True(4 * puts >= Callers * SortsOfEach, $"only {puts} puts were answered during {Callers * SortsOfEach} sorts");
        });

    /// <summary>Asks for the largest value of all, again and again.</summary>
    private static async Task SortAsync(int port)
    {
        using EtcdClient client = new(port, TimeSpan.FromMinutes(1));
        RangeRequest request = new()
        {
            Key = ByteString.CopyFromUtf8("k"),
            RangeEnd = ByteString.CopyFromUtf8("l"),
            Limit = 1,
            SortTarget = RangeRequest.Types.SortTarget.Value,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Serializable = true,
        };
        for (int i = 0; i < SortsOfEach; i++)
            Assert.Equal(Keys, (await client.RangeAsync(request)).Value.Count);
    }

    private static TxnRequest Puts(int first)
    {
        var value = ByteString.CopyFromUtf8(new string('v', 40));
        TxnRequest request = new();
        for (int i = first; i < first + KeysAtOnce; i++)
            request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"k{i:00000}")), Value = value } });
        return request;
    }
}
