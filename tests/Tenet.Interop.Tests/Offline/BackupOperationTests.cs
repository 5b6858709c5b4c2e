using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;

namespace Tenet.Interop.Tests.Offline;

/// <summary>What docs/operations/backup.md tells an operator to do, with the programs.</summary>
public sealed class BackupOperationTests
{
    private static readonly ServerBinary Member = Binaries.Built("tenet");

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task Three_members_are_restored_one_after_the_other_and_go_on_at_the_same_address()
    {
        using Scratch scratch = new();
        Directory.CreateDirectory(scratch["archive"]);
        await File.WriteAllTextAsync(scratch["keys"], Convert.ToBase64String(new byte[32]));
        string[] archive = ["--backup-url", $"file://{scratch["archive"]}", "--backup-key-file", scratch["keys"]];
        await Cluster.RunAsync(new ClusterSettings { BackupUrl = archive[1], TenetFlags = archive[2..] }, [Member, Member, Member], async cluster =>
        {
            await WellAsync(cluster.Members[0]);
            long before = (await cluster.Members[0].Client.PutAsync("k", "before")).Value.Header.Revision;
            foreach (ClusterMember member in cluster.Members)
            {
                await Cluster.StopAsync(member);
                Directory.Delete(member.DataDirectory, recursive: true);
            }

            JsonElement end = JsonElement.Parse(await Tenetutl.OutputAsync(["backup", "list", "-w", "json", .. archive])).GetProperty("timelines")[0].GetProperty("windows")[0].GetProperty("to");
            string[] same = ["--to-index", $"{end.GetProperty("index")}"];
            foreach (ClusterMember member in cluster.Members.Take(2))
            {
                await Tenetutl.OutputAsync([.. Restore(member), .. same]);
                member.Launch(cluster.InitialCluster, "new");
            }

            await WrittenAsync(cluster.Members[0]);
            ClusterMember third = cluster.Members[2];
            Assert.Contains($"--to-index {same[1]} and no --bump-revision", (await Tenetutl.RunAsync([.. Restore(third), .. same, "--bump-revision=0"])).Errors, StringComparison.Ordinal);
            await Tenetutl.OutputAsync([.. Restore(third), .. same]);
            await third.RestartAsync();
            Assert.Equal(before + 1_000_000_001, (await third.Client.PutAsync("k", "after")).Value.Header.Revision);
            await cluster.ConvergedAsync();

            Assert.Equal(0, (await TenetctlAsync(third, "now")).ExitCode);
            Assert.Equal("k\nafter\n", await Tenetutl.OutputAsync(["backup", "get", "k", .. archive]));
            Assert.Equal("k\nbefore\n", await Tenetutl.OutputAsync(["backup", "get", "k", $"--at={end.GetProperty("time")}", .. archive]));
            Assert.EndsWith(" 0 problems\n", await Tenetutl.OutputAsync(["backup", "verify", .. archive]), StringComparison.Ordinal);

            string[] Restore(ClusterMember member) =>
            [
                "backup", "restore", .. archive, "--name", member.Name, "--data-dir", member.DataDirectory, "--initial-cluster", cluster.InitialCluster,
                "--initial-advertise-peer-urls", member.PeerUrl, "--initial-cluster-token", "restored-1",
            ];
        });
    }

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task While_etcd_leads_a_follower_archives_and_proves_it()
    {
        using Scratch archive = new();
        string url = $"file://{archive.Path}";
        ClusterSettings settings = new() { TenetFlags = ["--backup-url", url, "--backup-interval=200ms"] };
        await Cluster.RunAsync(settings, [Binaries.NewEtcd, Binaries.NewEtcd, Member], async cluster =>
        {
            await cluster.MoveLeaderAsync(cluster.Members[0]);
            long revision = (await cluster.Members[0].Client.PutAsync("k", "v")).Value.Header.Revision;
            await Eventually.TrueAsync("the follower stands in", async _ => await cluster.Members[2].MetricAsync("tenet_archive_revision") >= revision);
            await WrittenAsync(cluster.Members[0]);
            Assert.Equal(0, await cluster.Members[2].MetricAsync("etcd_server_is_leader"));
            Assert.Equal("k\nv\n", await Tenetutl.OutputAsync("backup", "get", "k", "--backup-url", url));
        });
    }

    /// <summary>A member of that commit wrote the sample up to revision 7. It answered the hash for revision 6.</summary>
    [InteropFact]
    public async Task The_archive_of_commit_30b380df_is_restored_and_continued()
    {
        using Scratch scratch = new();
        await using (GZipStream sample = new(File.OpenRead(Path.Combine(SourceTree.Root, "tests/Tenet.Utl.Tests/Archives/30b380df/member-and-archive.tar.gz")), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(sample, scratch.Path, overwriteFiles: false);
        string[] archive = ["--backup-url", $"file://{scratch["archive"]}"];
        await Tenetutl.OutputAsync(["backup", "restore", .. archive, "--to-revision=6", "--bump-revision=0", "--data-dir", scratch["old"]]);
        Assert.StartsWith("4170661744, 6, ", await Tenetutl.OutputAsync("hashkv", scratch["old/member/snap/db"]), StringComparison.Ordinal);

        await using (ServerProcess member = await ServerProcess.StartAsync(Member, scratch["data"], archive))
        {
            _ = (await member.Client.PutAsync("new", "v")).Value;
            await member.StopAsync();
        }

        // The only copy is the old release's, so the restore crosses from its objects to the new ones.
        foreach (string copy in Directory.GetFiles(scratch["archive/8efd19b3529c713f/base"]).Order().Skip(1))
            File.Delete(copy);
        Assert.EndsWith(" 0 problems\n", await Tenetutl.OutputAsync(["backup", "verify", .. archive]), StringComparison.Ordinal);
        await Tenetutl.OutputAsync(["backup", "restore", .. archive, "--bump-revision=0", "--data-dir", scratch["new"]]);
        string hash = await Tenetutl.OutputAsync("hashkv", scratch["new/member/snap/db"]);
        Assert.Contains(", 8, ", hash, StringComparison.Ordinal);
        Assert.Equal(await Tenetutl.OutputAsync("hashkv", scratch["data/member/snap/db"]), hash);
    }

    [Theory]
    [InlineData("INT", "get")]
    [InlineData("HUP", "serve")]
    public async Task A_signal_leaves_no_data_behind(string signal, string command)
    {
        using Scratch temporary = new();
        using TestSupport.Stores.FakeS3 store = new();
        string sample = Path.Combine(SourceTree.Root, "tests/Tenet.Utl.Tests/Archives/version1");
        foreach (string file in Directory.EnumerateFiles(sample, "*", SearchOption.AllDirectories))
            store.Objects[$"p/{Path.GetRelativePath(sample, file)}"] = await File.ReadAllBytesAsync(file);

        // A get is interrupted when it has the copy of the database and waits for entries.
        store.Before = (request, _) =>
        {
            if (command == "get" && request.Key.Contains("/log/", StringComparison.Ordinal))
                request.Pause(TimeSpan.FromMinutes(1));
        };
        int port = Ports.Next();

        // A test that runs in the background or under nohup would pass on that these signals are ignored.
        ServerBinary program = Tenetutl.Program with { FileName = "env", Prefix = ["--default-signal", $"TMPDIR={temporary.Path}", Tenetutl.Program.FileName, .. Tenetutl.Program.Prefix] };
        string last = command == "get" ? "k" : $"--listen-client-urls=http://127.0.0.1:{port}";
        await using RunningProgram running = RunningProgram.Start(program, ["backup", command, "--backup-url", $"s3://bucket/p?endpoint={store.Url}", last]);
        using EtcdClient client = new(port);
        if (command == "get")
            await Eventually.TrueAsync("there is a database", () => Directory.GetFiles(temporary.Path, "db", SearchOption.AllDirectories).Length > 0);
        else
            await Eventually.GetAsync<Protocol.Etcdserverpb.RangeResponse>("the backup is served", async _ => await client.EverythingAsync());
        await Tool.SignalAsync(running.Id, signal);
        Assert.Equal(command == "get" ? 5 : 0, await running.EndsAsync());
        Assert.Empty(Directory.GetDirectories(temporary.Path, "tenet*"));
        await Assert.ThrowsAsync<HttpRequestException>(client.StatusAsync);
    }

    private static Task WellAsync(ClusterMember asked) => Eventually.TrueAsync("the archive is well", async _ => (await TenetctlAsync(asked, "status")).ExitCode == 0);

    /// <summary>The writer has no problem, and another member is down or runs etcd.</summary>
    private static Task WrittenAsync(ClusterMember asked) => Eventually.TrueAsync("the archive is written", async _ =>
        await TenetctlAsync(asked, "status") is { ExitCode: 1 } status && status.Output.Contains("cannot tell whether the archive is well: it is written now", StringComparison.Ordinal));

    private static Task<ToolResult> TenetctlAsync(ClusterMember asked, string command)
    {
        ServerBinary program = Binaries.Built("tenetctl");
        return Tool.RunAsync(program.FileName, [.. program.Prefix, "--endpoints", asked.ClientUrl, "backup", command]);
    }
}
