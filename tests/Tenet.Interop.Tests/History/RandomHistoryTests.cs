using System.Globalization;
using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Randomness;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Rpc;
using Tenet.Server;
using Tenet.Server.Services;

namespace Tenet.Interop.Tests.History;

/// <summary>One random history sent to real etcd and to Tenet: the same revisions, the same answers, the same hashes.</summary>
public sealed class RandomHistoryTests
{
    private const int Steps = 1500;

    [InteropFact]
    public Task A_random_history_gives_the_same_answers() => CompareAsync(Binaries.NewEtcd, 20_261_122);

    [InteropFact]
    public async Task A_member_with_an_empty_list_of_features_gives_the_same_answers()
    {
        using Scratch scratch = new();
        await using ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["etcd"]);

        string[] peerUrls = [ServerProcess.PeerUrl];
        MemberOptions options = new()
        {
            Name = "core",
            DataDirectory = scratch["core"],
            InitialCluster = [new InitialMember("core", peerUrls)],
            AdvertisePeerUrls = peerUrls,
            AdvertiseClientUrls = ["http://127.0.0.1:2379"],
        };
        MemberEnvironment environment = new() { Files = OsFileSystem.Instance, Random = new SeededRandom(1) };
        await using var member = await Server.Member.StartAsync(options, environment, new MemberFeatures { IsEmpty = true });
        await member.Ready;
        var methods = ServiceMethods.Of(member);
        Assert.Equal(["/tenetpb.Status/Report", "/tenetpb.Usage/Events"], methods.Select(static method => method.Path).Where(static path => path.Contains("tenetpb", StringComparison.Ordinal)));

        await using GrpcServer server = await GrpcServer.StartAsync(new() { Listeners = [new RpcListener("http://127.0.0.1:0")], Methods = methods, Metrics = environment.Metrics });
        using EtcdClient client = new(new Uri(server.Urls[0]).Port);
        await CompareAsync(etcd.Client, client, "the core alone", 82);
    }

    /// <summary>TENET_HISTORY_SEED chooses another seed.</summary>
    [InteropFact]
    [Trait("Run", "Long")]
    public Task A_second_random_history_gives_the_same_answers() =>
        CompareAsync(Binaries.NewEtcd, ulong.TryParse(Environment.GetEnvironmentVariable("TENET_HISTORY_SEED"), NumberStyles.None, CultureInfo.InvariantCulture, out ulong given) ? given : 77);

    [InteropFact]
    [Trait("Run", "Long")]
    public Task A_random_history_of_large_values_gives_the_same_answers() => CompareAsync(Binaries.NewEtcd, 84, podShare: 1);

    [InteropTheory]
    [NewerEtcdData("Etcd36")]
    [NewerEtcdData("Etcd37")]
    [Trait("Run", "Long")]
    public Task A_random_history_gives_the_same_answers_as_a_newer_etcd(string etcd) => CompareAsync(Composition.Program(etcd), 3_637);

    private static async Task CompareAsync(ServerBinary reference, ulong seed, double podShare = RandomRequests.UsualPodShare)
    {
        using Scratch scratch = new();
        await using ServerProcess etcd = await ServerProcess.StartAsync(reference, scratch["etcd"]);
        await using ServerProcess subject = await ServerProcess.StartAsync(Binaries.Subject, scratch["subject"]);
        await CompareAsync(etcd.Client, subject.Client, $"{subject.Binary}", seed, podShare);
    }

    private static async Task CompareAsync(EtcdClient etcd, EtcdClient subject, string subjectName, ulong seed, double podShare = RandomRequests.UsualPodShare)
    {
        ServerPair pair = new(etcd, subject, subjectName);
        SeededRandom random = new(seed);
        RandomRequests requests = new(random) { PodShare = podShare };
        long compacted = 0;
        for (int step = 0; step < Steps; step++)
        {
            pair.Place = $"seed {seed}, step {step}";
            requests.Revision = pair.Revision;
            compacted = await StepAsync(pair, requests, random, compacted);
        }

        Assert.Equal(await etcd.SummaryAsync(), await subject.SummaryAsync());
        Assert.Equal(await HistoryAsync(etcd, compacted, pair.Revision), await HistoryAsync(subject, compacted, pair.Revision));
    }

    /// <summary>One request; the answer is the compacted revision after it.</summary>
    internal static async Task<long> StepAsync(ServerPair pair, RandomRequests requests, SeededRandom random, long compacted)
    {
        switch (random.Next(100))
        {
            case < 35:
                PutRequest put = requests.Put();
                await pair.CallAsync(put, client => client.PutAsync(put));
                break;
            case < 45:
                DeleteRangeRequest delete = requests.Delete();
                await pair.CallAsync(delete, client => client.DeleteAsync(delete));
                break;
            case < 65:
                TxnRequest txn = requests.Txn(2);
                await pair.CallAsync(txn, client => client.TxnAsync(txn));
                break;
            case < 88:
                RangeRequest range = requests.Range();
                await pair.CallAsync(range, client => client.RangeAsync(range));
                break;
            case < 92:
                LeaseGrantRequest grant = new() { ID = requests.Lease(), TTL = 3600 };
                await pair.CallAsync(grant, client => client.GrantAsync(grant.ID, grant.TTL));
                break;
            case < 94:
                LeaseRevokeRequest revoke = new() { ID = requests.Lease() };
                await pair.CallAsync(revoke, client => client.RevokeAsync(revoke.ID));
                break;
            case < 96:
                CompactionRequest compaction = new() { Revision = pair.Revision - random.Next(100) };
                await pair.CallAsync(compaction, client => client.CompactAsync(compaction.Revision));
                return Math.Max(compacted, compaction.Revision);
            default:
                HashKVRequest hash = new() { Revision = random.Chance(0.4) ? 0 : Math.Max(0, compacted + random.Next(20) - 3) };
                await pair.CallAsync(hash, client => client.HashKvAsync(hash.Revision));
                break;
        }

        return compacted;
    }

    /// <summary>All events since the compaction, as a watch from there tells them.</summary>
    private static async Task<string> HistoryAsync(EtcdClient server, long from, long to)
    {
        using GrpcStream<WatchRequest, WatchResponse> watch = server.Watch();
        watch.Send(new WatchRequest { CreateRequest = new() { Key = EtcdClient.Zero, RangeEnd = EtcdClient.Zero, StartRevision = Math.Max(1, from), PrevKv = true } });
        StringBuilder events = new();
        for (long seen = 0; seen < to;)
        {
            WatchResponse response = await watch.ReadAsync() ?? throw new InvalidOperationException("the watch ended");
            Assert.False(response.Canceled, response.ToString());
            foreach (Event happened in response.Events)
            {
                events.AppendLine(happened.ToString());
                seen = happened.Kv.ModRevision;
            }
        }

        return events.ToString();
    }
}
