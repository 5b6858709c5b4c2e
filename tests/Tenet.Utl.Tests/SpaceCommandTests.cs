using System.Text.Json;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Utl.Tests.Support;

namespace Tenet.Utl.Tests;

public sealed class SpaceCommandTests
{
    [Fact]
    public async Task A_directory_and_its_database_give_the_same_tables()
    {
        SimFileSystem files = SampleMember.Stopped(static member =>
        {
            member.Compact(103);
            member.Put("jobs:1", new string('v', 5_000));
            member.Put("jobs:2", new string('v', 2_000));
            member.Delete("jobs:2");
            member.Raise(AlarmType.Nospace);
        });

        ToolRun run = await ToolRun.Of(files, "usage", SampleMember.Root, "--separator=:", "--limit=1");

        Assert.Equal(run, await ToolRun.Of(files, "usage", SampleMember.Directory.Database, "--separator=:", "--limit=1"));
        Assert.StartsWith("28 keys at revision 106.\nWrites are counted since the compaction at revision 103.\n", run.Output);
        Assert.EndsWith(
            """
            The NOSPACE alarm is raised: only reads and deletions are served.

            SHARE  KEYS    LIVE  HISTORY  WRITES  PREFIX
              70%     1  5.0 kB   2.0 kB       3  jobs:
              30%    27  3.0 kB      0 B       0  (27 more)
             100%    28  8.0 kB   2.0 kB       3  (total)

              LIVE  HISTORY  WRITES  LARGEST KEYS
            5.0 kB      0 B       1  jobs:1

            LIVE  HISTORY  WRITES  MOST REWRITTEN KEYS
             0 B   2.0 kB       2  jobs:2 (deleted)

            """,
            run.Output);
    }

    [Fact]
    public async Task A_file_that_is_missing_or_in_use_is_refused()
    {
        SimFileSystem files = new();
        using SampleMember running = new(files);

        Assert.Equal(new ToolRun(1, "", "Error: stat /data/member/snap/db: no such file or directory\n"), await ToolRun.Of(files, "usage", "/data"));
        Assert.Equal(
            new ToolRun(1, "", $"Error: {SampleMember.Directory.Database} is in use. Ask a running member with `tenetctl usage`\n"),
            await ToolRun.Of(files, "usage", SampleMember.Root, "--timeout=1ms"));
    }

    [RealEtcdFact]
    public async Task A_snapshot_of_etcd_shows_its_history_and_free_pages_and_stays_unchanged()
    {
        using TemporaryDirectory directory = new();
        string snapshot = directory["snapshot.db"];
        using (RealEtcd etcd = new(directory["data"]))
        {
            foreach (string key in (string[])["/a/1", "/a/1", "/a/1", "/a/1", "/a/2", "/b/1"])
                etcd.ControlWith(new string('v', 100_000), "put", key);
            etcd.Control("del", "/a/2");
            etcd.Control("compaction", "--physical", "4");
            etcd.Control("snapshot", "save", snapshot);
        }

        byte[] before = await File.ReadAllBytesAsync(snapshot);
        await File.WriteAllBytesAsync(directory["half.db"], before[..(before.Length / 2)]);

        JsonElement usage = JsonElement.Parse((await ToolRun.Of(OsFileSystem.Instance, "usage", snapshot, "/a/", "-w", "json")).Output);
        ToolRun half = await ToolRun.Of(OsFileSystem.Instance, "usage", directory["half.db"]);

        Assert.Equal("""{"name":"/a/","is_key":false,"is_cut":false,"keys":1,"live_bytes":100016,"history_bytes":200038,"writes":3}""", usage.GetProperty("total").GetRawText());
        JsonElement database = usage.GetProperty("database");
        Assert.InRange(database.GetProperty("bytes_in_use").GetInt64(), 400_000, database.GetProperty("bytes").GetInt64() - 200_000);
        Assert.Equal(JsonValueKind.Null, database.GetProperty("quota_bytes").ValueKind);
        Assert.Equal(before, await File.ReadAllBytesAsync(snapshot));
        Assert.Equal((1, ""), (half.ExitCode, half.Output));
        Assert.Contains("half.db", half.Errors);
    }
}
