using System.Text.Json;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Offline;

/// <summary>Follows "Restore from the archive" of docs/operations/backup.md several times in a row.</summary>
public sealed class RepeatedRestoreTests
{
    private const string Root = "--user=root:pw";

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task Three_members_are_restored_again_and_again_by_a_moment_alone()
    {
        using Scratch archive = new();
        string url = $"file://{archive.Path}";
        ServerBinary program = Binaries.Built("tenet");
        await Cluster.RunAsync(new ClusterSettings { BackupUrl = url }, [program, program, program], async cluster =>
        {
            ClusterMember last = cluster.Members[2];
            await ArchivedAsync(last);
            foreach (string command in (string[])["put k good", "user add root:pw", "user grant-role root root", "auth enable"])
                await OutputAsync(last, command.Split(' '));

            // The writer may apply an entry after another member has answered. The next write follows the time at once.
            await ArchivedAsync(last);
            string time = DateTime.UtcNow.ToString("O");
            await OutputAsync(last, Root, "put", "k", "ruined");

            long billions = 0;
            foreach ((string moment, int atOnce, string value) in new[] { (time, 2, "good"), (time, 3, "good"), ("latest", 2, "after 2"), ("latest", 2, "after 3") })
            {
                await ArchivedAsync(last);
                await RestoreAsync(cluster, url, moment, atOnce);
                Assert.Contains("user name is empty", (await RunAsync(last, "get", "k")).Errors, StringComparison.Ordinal);
                Assert.Equal($"k\n{value}\n", await OutputAsync(last, Root, "get", "k"));
                JsonElement written = JsonElement.Parse(await OutputAsync(last, Root, "put", "k", $"after {++billions}", "-w", "json"));
                Assert.Equal(billions, written.GetProperty("header").GetProperty("revision").GetInt64() / 1_000_000_000);
            }

            Assert.EndsWith(" 0 problems\n", await Tenetutl.OutputAsync("backup", "verify", "--backup-url", url), StringComparison.Ordinal);
        });
    }

    /// <summary>Restores some members at once, and the others when those serve and archive.</summary>
    private static async Task RestoreAsync(Cluster cluster, string url, string moment, int atOnce)
    {
        foreach (ClusterMember member in cluster.Members)
        {
            await Cluster.StopAsync(member);
            Directory.Delete(member.DataDirectory, recursive: true);
        }

        string[] early = await Task.WhenAll(cluster.Members.Take(atOnce).Select(RestoreAndStartAsync));
        await ArchivedAsync(cluster.Members[0]);
        string[] late = await Task.WhenAll(cluster.Members.Skip(atOnce).Select(RestoreAndStartAsync));
        Assert.Single(early.Union(late));

        async Task<string> RestoreAndStartAsync(ClusterMember member)
        {
            string printed = await Tenetutl.OutputAsync(
                "backup", "restore", "--to", moment, "--backup-url", url, "--initial-cluster", cluster.InitialCluster,
                "--name", member.Name, "--initial-advertise-peer-urls", member.PeerUrl, "--data-dir", member.DataDirectory);
            member.Launch(cluster.InitialCluster, "new");
            await member.Program.ServesAsync();
            return printed.Split('\n')[1];
        }
    }

    private static Task ArchivedAsync(ClusterMember asked) => Eventually.TrueAsync(
        "the archive has a new copy", async complaint => await RunAsync(asked, Root, "backup", "now") is var run && (run.ExitCode == 0 || complaint.Note(run.Errors)));

    private static async Task<string> OutputAsync(ClusterMember asked, params string[] words)
    {
        ToolResult run = await RunAsync(asked, words);
        Assert.True(run.ExitCode == 0, run.Errors);
        return run.Output;
    }

    private static Task<ToolResult> RunAsync(ClusterMember asked, params string[] words)
    {
        ServerBinary program = Binaries.Built("tenetctl");
        return Tool.RunAsync(program.FileName, [.. program.Prefix, "--endpoints", asked.ClientUrl, .. words]);
    }
}
