using System.Text;
using Tenet.App.Setup;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server;

namespace Tenet.App.Tests.Setup;

public sealed class StageTests
{
    private const int PowerCutsForEachStep = 8;

    private static readonly MemberOptions Member = new() { Name = "n1", DataDirectory = "/data" };

    private static readonly string[] OldPki = ["/pki/backup.keys=old", "/pki/ca.crt=same", "/pki/lock=", "/pki/mark=old", "/pki/superseded=old"];
    private static readonly string[] UnservedData = ["/data/member.founding=token", "/data/member/snap/db=old", "/data/member/wal/0.wal=old"];

    private static readonly string[] Switched =
    [
        "/data/member.founding=token", "/data/member/snap/db=new", "/data/member/wal/0.wal=new",
        "/pki/backup.keys.1=old", "/pki/backup.keys=new", "/pki/ca.crt=same", "/pki/lock=", "/pki/mark=new",
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_kill_or_a_power_cut_at_any_step_the_machine_is_as_it_was_or_the_next_run_finishes_the_switch(bool hasUnservedData)
    {
        string[] before = [.. hasUnservedData ? UnservedData : [], .. OldPki];
        SimFileSystem disk = new();
        disk.CreateDirectory("/data");
        Write(disk, before);
        disk.MakeDurable();
        List<SimFileSystem> ends = EndsOf(disk, () =>
        {
            Stage stage = new(disk, "/pki", Member);
            stage.Begin(new SetupStep.Restore());
            Write(disk, Switched.Where(static file => !file.Contains("lock", StringComparison.Ordinal))
                .Select(file => file.Replace("/pki", stage.Pki, StringComparison.Ordinal).Replace("/data", stage.Data, StringComparison.Ordinal)));
            disk.DeleteFile($"{stage.Pki}/superseded");
            stage.Decide();
            Finish(disk);
        });

        Assert.Equal(Switched, FilesOf(disk.Crash(new SeededRandom(0))));
        Assert.Contains(ends, static end => end.DirectoryExists("/pki/switch"));
        foreach (SimFileSystem end in ends)
        {
            // A member may start unless the switch is under way. Data that has never served may be gone.
            if (end.DirectoryExists("/pki/switch"))
                Finish(end);
            new Stage(end, "/pki", Member).Discard();
            string[] found = FilesOf(end);
            Assert.True(found.SequenceEqual(Switched) || found.SequenceEqual(before) || found.SequenceEqual([UnservedData[0], .. OldPki]) && hasUnservedData, string.Join(' ', found));
        }
    }

    [Fact]
    public void A_later_run_never_deletes_data_that_was_put_back()
    {
        SimFileSystem disk = new();
        Write(disk, OldPki);
        Stage stage = new(disk, "/pki", Member);
        stage.Begin(new SetupStep.Restore());
        Write(disk, [$"{stage.Data}/member/snap/db=new"]);
        stage.Decide();
        Write(disk, ["/data/member/snap/db=precious"]);
        Assert.Contains("/data/member is in the way", Assert.Throws<IOException>(stage.Apply).Message, StringComparison.Ordinal);
        Assert.Contains("/data/member/snap/db=precious", FilesOf(disk));
    }

    [Fact]
    public void A_copy_drops_the_former_identity_but_not_the_operators_files()
    {
        SimFileSystem disk = new();
        Write(disk, [.. OldPki, "/pki/company.crt=mine"]);
        Stage stage = new(disk, "/pki", Member);
        stage.Begin(new SetupStep.Copy());
        stage.Decide();
        Finish(disk);
        Assert.Equal(["/pki/backup.keys=old", "/pki/company.crt=mine", "/pki/lock="], FilesOf(disk));
    }

    private static void Finish(SimFileSystem disk)
    {
        Stage stage = new(disk, "/pki", Member);
        stage.Apply();
        stage.End();
    }

    private static List<SimFileSystem> EndsOf(SimFileSystem disk, Action run)
    {
        Ends ends = new(disk);
        disk.Faults = ends;
        run();
        disk.Faults = null;
        return ends.Disks;
    }

    private static void Write(SimFileSystem disk, IEnumerable<string> files)
    {
        foreach (string[] file in files.Select(static file => file.Split('=')))
        {
            DurableDirectory.Create(disk, file[0][..file[0].LastIndexOf('/')]);
            using (IFile written = disk.Open(file[0], FileOpenMode.Truncate, FileAccess.ReadWrite))
            {
                written.Write(Encoding.ASCII.GetBytes(file[1]), 0);
                written.Sync();
            }

            disk.SyncDirectory(file[0][..file[0].LastIndexOf('/')]);
        }
    }

    private static string[] FilesOf(SimFileSystem disk)
    {
        IEnumerable<string> Below(string path)
        {
            if (disk.DirectoryExists(path))
                return disk.List(path).SelectMany(name => Below($"{path}/{name}"));
            using IFile file = disk.Open(path, FileOpenMode.Existing, FileAccess.Read);
            byte[] content = new byte[file.Length];
            file.Read(content, 0);
            return [$"{path}={Encoding.ASCII.GetString(content)}"];
        }

        return [.. Below("/data").Concat(Below("/pki")).Order(StringComparer.Ordinal)];
    }

    /// <summary>Keeps the disk as a kill and as some power cuts leave it after each operation.</summary>
    private sealed class Ends(SimFileSystem disk) : IDiskFaults
    {
        private readonly SeededRandom _random = new(1);

        public List<SimFileSystem> Disks { get; } = [];

        public void After(in DiskEvent operation)
        {
            Disks.Add(disk.Clone());
            Disks.AddRange(Enumerable.Range(0, PowerCutsForEachStep).Select(_ => disk.Crash(_random)));
        }
    }
}
