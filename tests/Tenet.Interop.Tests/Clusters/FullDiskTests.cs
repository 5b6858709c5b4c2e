using System.Net.Sockets;

namespace Tenet.Interop.Tests.Clusters;

/// <summary>A member without space on its disk stops; it does not go on as if it had written. The others go on, and with space it comes back.</summary>
public sealed class FullDiskTests
{
    /// <summary>Space for the preallocated log and a few megabytes of data.</summary>
    private const int Megabytes = 200;

    [SmallDiskFact]
    [Trait("Run", "Long")]
    public Task A_member_whose_disk_is_full_stops_and_comes_back_when_there_is_room() => Cluster.RunAsync(
        new() { StrictReconfigurationCheck = false }, [Binaries.Subject, Binaries.Subject], async cluster =>
        {
            await using SmallDisk disk = await SmallDisk.MountAsync(cluster.Directory("m3"), Megabytes);
            ClusterMember poor = await cluster.AddAsync(Binaries.Subject, learner: false);
            try
            {
                await using ClusterLoad load = ClusterLoad.Start(cluster, 41);
                await cluster.MoveLeaderAsync(poor);
                await load.GoesOnAsync();

                poor.MayFail = true;
                disk.Fill();
                await GrowUntilItEndsAsync(cluster, poor);
                Assert.NotEqual(0, await poor.Program.EndsAsync());
                await load.GoesOnAsync();

                disk.FreeSpace();
                await poor.RestartAsync();
                await cluster.LeaderAsync();
                await load.GoesOnAsync();
                await load.StopAndCheckAsync();
            }
            finally
            {
                await poor.DisposeAsync();
            }
        });

    [SmallDiskFact]
    [Trait("Run", "Long")]
    public Task The_tools_refuse_a_copy_that_does_not_fit_and_leave_the_disk_empty() => Cluster.RunAsync(new(), [Binaries.Subject], async cluster =>
    {
        (ServerBinary ctl, ServerBinary utl) = (Binaries.Built("tenetctl"), Binaries.Built("tenetutl"));
        (string small, string snapshot) = (cluster.Directory("small"), cluster.Directory("snapshot.db"));
        string[] save = [.. ctl.Prefix, "--endpoints", cluster.Members[0].ClientUrl, "snapshot", "save"];
        for (int i = 0; i < 12; i++)
            await cluster.Members[0].Client.PutAsync($"large/{i}", new string('x', 256 << 10));
        await Tool.OutputAsync(ctl.FileName, [.. save, snapshot]);

        await using SmallDisk disk = await SmallDisk.MountAsync(small, 2);
        foreach ((string program, string[] words) in new (string, string[])[]
        {
            (ctl.FileName, [.. save, Path.Combine(small, "saved.db")]),
            (utl.FileName, [.. utl.Prefix, "snapshot", "restore", snapshot, "--data-dir", Path.Combine(small, "restored")]),
            (utl.FileName, [.. utl.Prefix, "bbolt", "compact", "-o", Path.Combine(small, "compacted.db"), snapshot]),
        })
        {
            ToolResult refused = await Tool.RunAsync(program, words);
            Assert.NotEqual(0, refused.ExitCode);
            Assert.Matches(@"needs [\d.]+ MB free in .*, and there are 2\.1 MB; delete other files, or enlarge the volume", refused.Errors);
            Assert.Empty(Directory.GetFiles(small, "*", SearchOption.AllDirectories));
        }
    });

    private static async Task GrowUntilItEndsAsync(Cluster cluster, ClusterMember poor)
    {
        string value = new('x', 256 << 10);
        for (int i = 0; i < 1000 && poor.IsRunning; i++)
        {
            try
            {
                await cluster.Members[0].Client.PutAsync($"grows/{i}", value);
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException or OperationCanceledException)
            {
                // Nobody leads at the moment.
            }
        }
    }
}
