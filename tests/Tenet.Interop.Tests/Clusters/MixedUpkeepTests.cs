using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Clusters;

/// <summary>etcd applies what the upkeep proposes as Tenet does.</summary>
public sealed class MixedUpkeepTests
{
    [InteropFact]
    [Trait("Run", "Long")]
    public Task Ten_quotas_are_written_under_an_etcd_leader_and_the_hashes_agree() =>
        Cluster.RunAsync(new() { TenetFlags = ["--upkeep=auto", "--quota-backend-bytes=8000000"] }, Composition.Programs(Composition.TTN), static async cluster =>
        {
            await cluster.MoveLeaderAsync(cluster.Members[2]);
            string value = new('v', 100_000);
            for (int i = 0; i < 800; i++)
                Assert.Equal("", (await cluster.Members[i % 3].Client.PutAsync($"key{i % 5}", value)).Text);
            await cluster.ConvergedAsync();
            Assert.Equal("", await cluster.EtcdctlAsync("alarm", "list"));
            Assert.True(await cluster.Members[2].MetricAsync("etcd_debugging_mvcc_compact_revision") > 600);
        });
}
