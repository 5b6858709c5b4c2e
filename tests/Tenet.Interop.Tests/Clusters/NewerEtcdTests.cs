using System.Text.Json;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Clusters;

/// <summary>The cluster version beside etcd 3.6 and 3.7, and the ways between 3.5 and 3.7 that docs/migration.md describes.</summary>
[Trait("Run", "Long")]
public sealed class NewerEtcdTests
{
    /// <summary>With these flags Tenet does not stand for election during a test, so etcd leads and every version is its decision.</summary>
    private static readonly string[] NeverLeads = ["--election-timeout=50000", "--initial-election-tick-advance=false"];

    [InteropTheory]
    [NewerEtcdData("Etcd36")]
    [NewerEtcdData("Etcd37")]
    public Task A_newer_etcd_joins_a_cluster_that_came_from_3_5_and_raises_the_version_when_it_leads(string newer) =>
        Cluster.RunAsync(new(), Composition.Programs(Composition.NNN), async cluster =>
        {
            // No Raft snapshot is due, so the logs still begin with the entries of API version 2, which crash etcd 3.7.
            await Services.FillAsync(cluster.Members[0], "by-3.5", 20);
            await RollAsync(cluster, Binaries.Subject);

            ClusterMember added = await cluster.AddAsync(Composition.Program(newer), learner: true);
            await Cluster.PromoteAsync(added, cluster.Members[0]);
            await Services.WorkThroughAllAsync(cluster, "joined");
            await AgreeOnAsync(cluster, "3.5");

            await Cluster.StopAsync(added);
            await added.RestartAsync();
            await cluster.MoveLeaderAsync(added);
            await AgreeOnAsync(cluster, added.Binary.EtcdRelease!);
            await Services.WorkThroughAllAsync(cluster, "raised");
            await cluster.ConvergedAsync();
        });

    [InteropTheory]
    [NewerEtcdData("Etcd37")]
    public Task A_cluster_goes_from_3_5_to_3_7_through_Tenet_without_3_6(string newer) =>
        Cluster.RunAsync(new(), Composition.Programs(Composition.NNN), async cluster =>
        {
            await Services.FillAsync(cluster.Members[0], "by-3.5", 20);
            await RollAsync(cluster, Binaries.Subject);
            await RollAsync(cluster, Composition.Program(newer));
            await AgreeOnAsync(cluster, "3.7");
            await StillHasAsync(cluster, "by-3.5");
        });

    [InteropTheory]
    [NewerEtcdData(Composition.All37)]
    public Task A_cluster_goes_back_from_3_7_to_3_5_through_Tenet_without_3_6(string programs) =>
        Cluster.RunAsync(new(), Composition.Programs(programs), async cluster =>
        {
            await AgreeOnAsync(cluster, "3.7");
            await Services.FillAsync(cluster.Members[0], "by-3.7", 20);
            await RollAsync(cluster, Binaries.Subject);
            await AgreeOnAsync(cluster, "3.7");

            string etcdctl = Binaries.Etcd37.Beside("etcdctl");
            foreach (string target in new[] { "3.6", "3.5" })
            {
                await Tool.OutputAsync(etcdctl, "--endpoints", cluster.Members[0].ClientUrl, "downgrade", "enable", target);
                await AgreeOnAsync(cluster, target);
                await Tool.OutputAsync(etcdctl, "--endpoints", cluster.Members[0].ClientUrl, "downgrade", "cancel");
            }

            await RollAsync(cluster, Binaries.NewEtcd);
            await StillHasAsync(cluster, "by-3.7");
        });

    [InteropTheory]
    [NewerEtcdData(Composition.TT6, "3.5")]
    [NewerEtcdData(Composition.TT7, "3.6")]
    public Task The_flag_holds_the_version_under_a_leader_of_etcd(string programs, string held) =>
        Cluster.RunAsync(new() { TenetFlags = [.. NeverLeads, $"--cluster-version={held}"] }, Composition.Programs(programs), async cluster =>
        {
            // etcd chooses the lowest version of all servers in one step. Without the flag this version would never be in force.
            ClusterMember etcd = cluster.Members[2];
            Assert.Same(etcd, await cluster.LeaderAsync());
            await AgreeOnAsync(cluster, held);
            await Services.WorkThroughAllAsync(cluster, "held");
            await AgreeOnAsync(cluster, held);

            foreach (ClusterMember member in cluster.Members.Take(2))
            {
                await Cluster.StopAsync(member);
                await member.RestartAsync("--cluster-version=3.7");
            }

            await AgreeOnAsync(cluster, etcd.Binary.EtcdRelease!);
            await Services.WorkThroughAllAsync(cluster, "released");
            await cluster.ConvergedAsync();
        });

    [InteropTheory]
    [NewerEtcdData(Composition.TT7)]
    public Task Etcd_3_5_takes_over_a_cluster_that_was_held_at_3_5_under_a_leader_of_3_7(string programs) =>
        Cluster.RunAsync(new() { TenetFlags = [.. NeverLeads, "--cluster-version=3.5"] }, Composition.Programs(programs), async cluster =>
        {
            ClusterMember etcd = cluster.Members[2];
            Assert.Same(etcd, await cluster.LeaderAsync());
            await AgreeOnAsync(cluster, "3.5");
            await Services.FillAsync(etcd, "under-3.7", 20);

            // 3.5 and 3.7 must never be in one cluster, so 3.7 goes first.
            await Cluster.StopAsync(etcd);
            etcd.Binary = Binaries.Subject;
            await etcd.RestartAsync("--election-timeout=1000");
            await cluster.LeaderAsync();
            await RollAsync(cluster, Binaries.NewEtcd);
            await StillHasAsync(cluster, "under-3.7");
        });

    [InteropTheory]
    [NewerEtcdData(Composition.TT6)]
    public Task The_flag_raises_the_version_as_far_as_the_oldest_member_allows(string programs) =>
        Cluster.RunAsync(new() { TenetFlags = ["--cluster-version=3.7"] }, Composition.Programs(programs), async cluster =>
        {
            await cluster.MoveLeaderAsync(cluster.Members[0]);
            await AgreeOnAsync(cluster, "3.6");
            await Services.FillAsync(cluster.Members[0], "at-3.6", 20);

            // etcd 3.7 follows, so it is Tenet that raises the version.
            ClusterMember etcd = cluster.Members[2];
            await Cluster.StopAsync(etcd);
            etcd.Binary = Binaries.Etcd37;
            await etcd.RestartAsync(NeverLeads);
            await AgreeOnAsync(cluster, "3.7");
            await StillHasAsync(cluster, "at-3.6");
        });

    /// <summary>Exchanges the program of one member after the other.</summary>
    private static async Task RollAsync(Cluster cluster, ServerBinary next)
    {
        foreach (ClusterMember member in cluster.Members)
        {
            await Cluster.StopAsync(member);
            member.Binary = next;
            await member.RestartAsync();
            await cluster.LeaderAsync();
        }
    }

    /// <summary>Every member has what was written under this prefix, and the cluster serves.</summary>
    private static async Task StillHasAsync(Cluster cluster, string prefix)
    {
        foreach (ClusterMember member in cluster.Members)
            Assert.Equal(new string('x', 19), await Services.ReadAsync(member, $"{prefix}/19"));
        await Services.WorkThroughAllAsync(cluster, "afterwards");
        await cluster.ConvergedAsync();
    }

    /// <summary>Waits until all members name this cluster version, and their databases have followed it.</summary>
    private static Task AgreeOnAsync(Cluster cluster, string release) => Eventually.TrueAsync($"all members are at version {release}", async complaint =>
    {
        using HttpClient http = new();
        foreach (ClusterMember member in cluster.Running)
        {
            string page = await http.GetStringAsync(new Uri($"{member.ClientUrl}/version"));
            Dictionary<string, string> versions = JsonSerializer.Deserialize<Dictionary<string, string>>(page)!;
            if (versions["etcdcluster"] != $"{release}.0" || versions["storage"] != $"{release}.0")
                return complaint.Note($"{member} says {page}");
        }

        return true;
    });
}
