using System.Diagnostics;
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
    private static readonly TimeSpan LoadTime = TimeSpan.FromSeconds(8);

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task Callers_who_sort_all_keys_cost_no_leader_and_hold_up_no_write()
    {
        Findings etcd = await MeasureAsync(Composition.NNN);
        Findings tenet = await MeasureAsync(Composition.TTT);

        // Normally both counts are zero, unless the machine is so busy that etcd loses its leader too.
        Assert.True(tenet.Elections <= etcd.Elections && tenet.Failures <= etcd.Failures, $"{tenet}; etcd in the same minute: {etcd}");
        // The worst of some fifty writes is a matter of luck: two runs of the same program differ by as much on a machine that others use.
        Assert.True(tenet.WorstPut < 2 * etcd.WorstPut + TimeSpan.FromMilliseconds(200), $"{tenet}; etcd in the same minute: {etcd}");
    }

    private static async Task<Findings> MeasureAsync(string composition)
    {
        Findings? found = null;
        await Cluster.RunAsync(new ClusterSettings { TransactionOperationsMax = KeysAtOnce }, Composition.Programs(composition), async cluster =>
        {
            ClusterMember leader = await cluster.LeaderAsync();
            for (int first = 0; first < Keys; first += KeysAtOnce)
                Assert.Equal(0, (await leader.Client.TxnAsync(Puts(first))).Status);
            leader = await cluster.LeaderAsync();
            ulong term = (await leader.StatusAsync()).RaftTerm;

            using CancellationTokenSource end = new(LoadTime);
            Task[] readers = [.. Enumerable.Range(0, Callers).Select(_ => SortAsync(leader.ClientPort, end.Token))];
            (int puts, int failures, TimeSpan worst) = await PutAsync(cluster.Members.First(member => member != leader), end.Token);
            await Task.WhenAll(readers);
            ClusterMember last = await cluster.LeaderAsync();
            found = new Findings(composition, (await last.StatusAsync()).RaftTerm - term, puts, failures, worst);
        });
        return found!;
    }

    /// <summary>Asks for the largest value of all, again and again.</summary>
    private static async Task SortAsync(int port, CancellationToken end)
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
        while (!end.IsCancellationRequested)
            Assert.Equal(Keys, (await client.RangeAsync(request)).Value.Count);
    }

    private static async Task<(int Puts, int Failures, TimeSpan Worst)> PutAsync(ClusterMember follower, CancellationToken end)
    {
        using EtcdClient client = new(follower.ClientPort, TimeSpan.FromMinutes(1));
        (int puts, int failures, TimeSpan worst) = (0, 0, TimeSpan.Zero);
        while (!end.IsCancellationRequested)
        {
            long startedAt = Stopwatch.GetTimestamp();
            if ((await client.PutAsync("p", "1")).Status != 0)
                failures++;
            TimeSpan took = Stopwatch.GetElapsedTime(startedAt);
            worst = took > worst ? took : worst;
            puts++;
        }

        return (puts, failures, worst);
    }

    private static TxnRequest Puts(int first)
    {
        var value = ByteString.CopyFromUtf8(new string('v', 40));
        TxnRequest request = new();
        for (int i = first; i < first + KeysAtOnce; i++)
            request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"k{i:00000}")), Value = value } });
        return request;
    }

    private sealed record Findings(string Programs, ulong Elections, int Puts, int Failures, TimeSpan WorstPut);
}
