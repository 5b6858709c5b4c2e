using Tenet.Foundation.Randomness;
using Tenet.Interop.Tests.Processes;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Clusters;

/// <summary>
/// Files of a member are damaged or gone while clients write and read. It becomes whole again by itself, and in the end every member holds what the clients
/// were told.
/// </summary>
public sealed class HealingTests
{
    private static readonly ServerBinary[] ThreeTenets = [Binaries.Subject, Binaries.Subject, Binaries.Subject];

    [InteropFact]
    [Trait("Run", "Long")]
    public Task A_member_with_flipped_bits_in_any_file_is_whole_again_by_itself() => Cluster.RunAsync(ClusterSettings.SmallSnapshots, ThreeTenets, async cluster =>
    {
        SeededRandom random = new(41);
        ClusterMember damaged = cluster.Members[1];
        damaged.MayFail = true;
        await using ClusterLoad load = ClusterLoad.Start(cluster, 42);
        foreach (string files in new[] { "wal/*.wal", "snap/db", "snap/*.snap" })
        {
            await load.GoesOnAsync(200);
            await damaged.Program.KillAsync();
            FlipBits(Directory.GetFiles(Path.Combine(damaged.DataDirectory, "member", Path.GetDirectoryName(files)!), Path.GetFileName(files)).Order(StringComparer.Ordinal).First(), random);
            await load.GoesOnAsync();
            damaged.Launch(cluster.InitialCluster, "new");
            await damaged.Program.ServesAsync();
            await cluster.LeaderAsync();
        }

        await load.StopAndCheckAsync();
        await RequireThreeVotersAsync(cluster);
        Assert.Equal(2, Directory.GetDirectories(damaged.DataDirectory, "member.damaged-*").Length);
        Assert.Equal(2, await damaged.MetricAsync("tenet_damaged_copies"));
    });

    [InteropFact]
    [Trait("Run", "Long")]
    public Task A_member_whose_disk_was_lost_comes_back_with_an_empty_directory() => Task.WhenAll(LoseDiskAsync("existing"), LoseDiskAsync("new"));

    [InteropFact]
    [Trait("Run", "Long")]
    public Task A_flipped_bit_in_a_database_that_etcd_has_sent_is_noticed() =>
        Cluster.RunAsync(ClusterSettings.SmallSnapshots, [Binaries.NewEtcd, Binaries.NewEtcd, Binaries.Subject], async cluster =>
        {
            ClusterMember member = cluster.Members[2];
            await Cluster.StopAsync(member);
            await cluster.LeaderAsync();
            Assert.Equal(0, (await cluster.Members[0].Client.PutAsync("marked", $"MARK{new string('.', 20_000)}")).Status);
            await Services.FillAsync(cluster.Members[0], "later", 400);
            await member.RestartAsync();
            await cluster.ConvergedAsync();
            Assert.Contains("applied snapshot", member.Log, StringComparison.Ordinal);
            await Cluster.StopAsync(member);

            Rot(member.DataDirectory);
            member.MayFail = true;
            member.Launch(cluster.InitialCluster, "existing");
            await Eventually.TrueAsync("it reports the damage", () => member.Program.Log.Contains("expected a page with the checksum", StringComparison.Ordinal));
        });

    [InteropTheory]
    [InlineData(Composition.TTT)]
    [InlineData(Composition.TTN)]
    [Trait("Run", "Long")]
    public Task A_follower_far_behind_catches_up_from_the_log_files_of_a_damaged_leader(string composition) =>
        Cluster.RunAsync(ClusterSettings.SmallSnapshots, Composition.Programs(composition), async cluster =>
        {
            (ClusterMember damaged, ClusterMember gone, ClusterMember behind) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
            await cluster.MoveLeaderAsync(damaged);
            await Cluster.StopAsync(behind);
            Assert.Equal(0, (await damaged.Client.PutAsync("marked", $"MARK{new string('.', 1 << 20)}")).Status);
            await Services.FillAsync(damaged, "later", 400);
            RangeResponse expected = await damaged.Client.EverythingAsync();
            await Cluster.StopAsync(gone);
            await Cluster.StopAsync(damaged);

            Rot(damaged.DataDirectory);
            damaged.Launch(cluster.InitialCluster, "existing");
            await behind.RestartAsync();
            await Eventually.TrueAsync("the sound member leads", async _ => (await behind.StatusAsync()).Leader == behind.Id);
            Assert.Equal(expected.Kvs, (await behind.Client.EverythingAsync()).Kvs);
            Assert.Contains("sending entries from the log files", damaged.Log, StringComparison.Ordinal);
        });

    /// <summary>Flips a bit in each value of a stopped member's database that begins with MARK.</summary>
    internal static void Rot(string dataDirectory)
    {
        string path = Path.Combine(dataDirectory, "member", "snap", "db");
        byte[] content = File.ReadAllBytes(path);
        Assert.True(content.AsSpan().IndexOf("MARK"u8) >= 0, "the database has no marked value");
        for (int at; (at = content.AsSpan().IndexOf("MARK"u8)) >= 0;)
            content[at] ^= 1;
        File.WriteAllBytes(path, content);
    }

    private static Task LoseDiskAsync(string clusterState) => Cluster.RunAsync(ClusterSettings.SmallSnapshots, ThreeTenets, async cluster =>
    {
        await using ClusterLoad load = ClusterLoad.Start(cluster, 52);
        await load.GoesOnAsync(200);
        ClusterMember lost = await cluster.LeaderAsync();
        await lost.Program.KillAsync();
        Directory.Delete(lost.DataDirectory, recursive: true);
        await load.GoesOnAsync();
        lost.Launch(cluster.InitialCluster, clusterState);

        // A disk gets a minute to be mounted.
        await lost.Program.ServesAsync(more: TimeSpan.FromMinutes(1));
        await cluster.LeaderAsync();
        await load.StopAndCheckAsync();
        await RequireThreeVotersAsync(cluster);
    });

    private static void FlipBits(string path, SeededRandom random)
    {
        using FileStream file = new(path, FileMode.Open, FileAccess.ReadWrite);

        // The first pages of a database are never without use; a segment of the log is preallocated, and its end is empty.
        long length = Math.Min(file.Length, 16 * 1024);
        for (int i = 0; i < 64; i++)
        {
            file.Position = random.Next((int)length);
            int old = file.ReadByte();
            file.Position--;
            file.WriteByte((byte)(old ^ (1 << random.Next(8))));
        }
    }

    private static async Task RequireThreeVotersAsync(Cluster cluster)
    {
        MemberListResponse list = (await cluster.Members[0].Client.MembersAsync()).Value;
        Assert.Equal(cluster.Members.Select(static member => member.Name), list.Members.Where(static member => !member.IsLearner).Select(static member => member.Name).Order());
        Assert.Equal("", await cluster.EtcdctlAsync("alarm", "list"));
    }
}
