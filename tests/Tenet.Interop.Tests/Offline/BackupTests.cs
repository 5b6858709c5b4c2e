using Google.Protobuf;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Stores;

namespace Tenet.Interop.Tests.Offline;

/// <summary>The continuous archive as an operator uses it: members write it, and tenetutl restores and serves it.</summary>
public sealed class BackupTests
{
    private static readonly ServerBinary Member = Binaries.Built("tenet") with { Variables = ObjectStore.Variables() };

    [ObjectStoreFact]
    [Trait("Run", "Long")]
    public async Task A_cluster_that_has_lost_all_disks_is_restored_from_a_bucket_and_starts_under_etcd()
    {
        await using ObjectStore store = new();
        using Scratch scratch = new();
        Dictionary<long, string> states = [];
        await Cluster.RunAsync(new ClusterSettings { BackupUrl = store.Url }, [Member, Member, Member], async cluster =>
        {
            // The store is away at first. These values do not compress, so the copy of the database needs more than one part.
            ClusterMember leader = await cluster.LeaderAsync();
            byte[] value = new byte[1 << 20];
            for (int i = 0; i < 20; i++)
            {
                new Random(i).NextBytes(value);
                _ = (await leader.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8($"large{i}"), Value = ByteString.CopyFrom(value) })).Value;
            }

            await Eventually.TrueAsync("the leader says that the archive fails", async _ => await (await cluster.LeaderAsync()).MetricAsync("tenet_archive_failing") == 1);
            using HttpClient http = new();
            Assert.Equal("ok\n", await http.GetStringAsync(new Uri($"{leader.ClientUrl}/readyz")));
            await store.StartAsync();
            await ArchivedAsync(cluster, 21);

            // The first leader is killed at once, so the second has to archive its last write.
            await WriteAsync(leader = await cluster.LeaderAsync(), lease: 7);
            await leader.Program.KillAsync();
            await WriteAsync(await cluster.LeaderAsync(), lease: 8);
            await ArchivedAsync(cluster, states.Keys.Max());
            Assert.All(cluster.Members, static member => Assert.DoesNotContain(ObjectStore.Secret, member.Log, StringComparison.Ordinal));
        });

        // These fill the first page of the bucket's list.
        await Parallel.ForAsync(0, 1_000, async (i, _) => await store.AddAsync($"-other-{i}"));
        Assert.EndsWith(" 0 problems\n", await Tenetutl.OutputAsync("backup", "verify", "--backup-url", store.Url), StringComparison.Ordinal);
        foreach (((long revision, string state), ServerBinary program) in states.Zip([Binaries.NewEtcd, Member]))
        {
            await Tenetutl.OutputAsync("backup", "restore", "--backup-url", store.Url, $"--to-revision={revision}", "--bump-revision=0", "--data-dir", scratch[$"r{revision}"]);
            await using ServerProcess restored = await ServerProcess.StartAsync(program, scratch[$"r{revision}"]);
            Assert.Equal(state, await restored.Client.SummaryAsync());
        }

        ToolResult refused = await Tool.RunAsync(
            Tenetutl.Program.FileName, [.. Tenetutl.Program.Prefix, "backup", "list", "--backup-url", store.Url], environment: ObjectStore.Variables("a-wrong-secret"));
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("signature", refused.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("a-wrong-secret", refused.Errors, StringComparison.Ordinal);

        async Task WriteAsync(ClusterMember member, long lease) => states[await PutWithLeaseAsync(member.Client, lease)] = await member.Client.SummaryAsync();
    }

    [InteropFact]
    public async Task A_deleted_key_is_served_as_it_was_and_cannot_be_changed()
    {
        using Scratch archive = new();
        string url = $"file://{archive.Path}";
        long revision = 0;
        await Cluster.RunAsync(new ClusterSettings { BackupUrl = url }, [Member], async cluster =>
        {
            revision = await PutWithLeaseAsync(cluster.Members[0].Client, lease: 7);
            await ArchivedAsync(cluster, revision);
            await ArchivedAsync(cluster, (await cluster.Members[0].Client.RevokeAsync(7)).Value.Header.Revision);
        });

        Assert.Equal("- leased7 = v\n", await Tenetutl.OutputAsync("backup", "diff", "leased", $"--from={revision}", "--backup-url", url));
        int port = Ports.Next();
        await using RunningProgram serving = RunningProgram.Start(
            Tenetutl.Program, ["backup", "serve", $"--at={revision}", "--backup-url", url, $"--listen-client-urls=http://127.0.0.1:{port}"]);
        try
        {
            using EtcdClient client = new(port);
            RangeResponse served = await Eventually.GetAsync<RangeResponse>("the backup is served", async _ => await client.EverythingAsync());
            Assert.Equal("leased7", Assert.Single(served.Kvs).Key.ToStringUtf8());
            Assert.Contains("read-only", (await client.PutAsync("k", "v")).Text, StringComparison.Ordinal);
        }
        finally
        {
            Assert.True(await serving.StopAsync() == 0, serving.Log);
        }
    }

    private static async Task<long> PutWithLeaseAsync(EtcdClient client, long lease)
    {
        _ = (await client.GrantAsync(lease, 600)).Value;
        return (await client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8($"leased{lease}"), Value = ByteString.CopyFromUtf8("v"), Lease = lease })).Value.Header.Revision;
    }

    private static Task ArchivedAsync(Cluster cluster, long revision) =>
        Eventually.TrueAsync($"revision {revision} is archived", async _ => await (await cluster.LeaderAsync()).MetricAsync("tenet_archive_revision") >= revision);
}
