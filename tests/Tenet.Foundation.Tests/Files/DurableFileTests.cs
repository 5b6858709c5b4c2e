using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.Foundation.Tests.Files;

/// <summary>A file is the old one or the whole new one, and is durable when it is finished.</summary>
public sealed class DurableFileTests
{
    private const int PowerCuts = 20;

    [Fact]
    public void A_power_cut_leaves_the_old_file_or_the_new_one_and_after_the_finish_only_the_new_one()
    {
        SimFileSystem disk = WithOldFile();
        PowerCutsBeforeEach cuts = new(disk);
        disk.Faults = cuts;
        WholeFile.Write(disk, "/file", "new"u8.ToArray());
        Assert.Equal(["new", "old"], cuts.Disks.Select(static left => TextOf(left, "/file")).Distinct().Order());
        Assert.All(AfterPowerCuts(disk), static left => Assert.Equal("new", TextOf(left, "/file")));
    }

    [Fact]
    public void Files_in_new_directories_are_durable_when_they_are_finished()
    {
        SimFileSystem disk = new();
        DurableDirectory.Create(disk, "/a/b");
        DurableDirectory.Create(disk, "/c/");
        using DurableFile key = new(disk, "/a/b/key");
        using DurableFile certificate = new(disk, "/c/certificate");
        key.Write("key"u8);
        certificate.Write("certificate"u8);
        DurableFile.Finish(key, certificate);
        Assert.All(AfterPowerCuts(disk), static left => Assert.Equal(("key", "certificate"), (TextOf(left, "/a/b/key"), TextOf(left, "/c/certificate"))));
    }

    [LinuxFact]
    public void A_writer_whose_draft_a_second_one_has_replaced_neither_finishes_nor_deletes_that()
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("tenet-files-");
        try
        {
            string path = Path.Combine(directory.FullName, "file");
            File.WriteAllText(path, "old");
            using DurableFile first = new(OsFileSystem.ForOutput, path);
            first.Write("first"u8);
            using DurableFile second = new(OsFileSystem.ForOutput, path);
            second.Write("sec"u8);
            Assert.Contains("another process", Assert.Throws<IOException>(first.Finish).Message, StringComparison.Ordinal);
            first.Dispose();
            Assert.Equal("old", File.ReadAllText(path));

            second.Write("ond"u8);
            second.Finish();
            Assert.Equal("second", File.ReadAllText(path));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_file_that_is_not_finished_leaves_the_old_one_and_no_draft()
    {
        SimFileSystem disk = WithOldFile();
        using (DurableFile file = new(disk, "/file"))
            file.Write("new"u8);
        Assert.Equal(["file"], disk.List("/"));
        Assert.Equal("old", TextOf(disk, "/file"));
    }

    [UnixFact]
    public void A_link_under_the_name_of_the_draft_does_not_lead_the_writing_elsewhere()
    {
        using TemporaryDirectory directory = new();
        File.WriteAllText(directory["other"], "other");
        File.CreateSymbolicLink(directory["file.tmp"], directory["other"]);
        WholeFile.Write(OsFileSystem.Instance, directory["file"], "new"u8.ToArray());
        Assert.Equal(("new", "other"), (File.ReadAllText(directory["file"]), File.ReadAllText(directory["other"])));
    }

    [LinuxFact]
    public void Only_output_may_go_where_no_directory_can_be_synced()
    {
        // The file system of /proc has no fsync.
        Assert.Throws<IOException>(static () => OsFileSystem.Instance.SyncDirectory("/proc"));
        OsFileSystem.ForOutput.SyncDirectory("/proc");
        Assert.Throws<IOException>(static () => OsFileSystem.ForOutput.SyncDirectory("/proc/missing"));
    }

    [LinuxFact]
    public void A_mount_point_and_a_link_are_told_from_a_plain_directory()
    {
        using TemporaryDirectory directory = new();
        Directory.CreateSymbolicLink(directory["link"], Directory.CreateDirectory(directory["plain"]).FullName);
        IFileSystem files = OsFileSystem.Instance;
        string[] paths = ["/proc/", directory["link"], directory["plain"], directory["missing"]];
        Assert.Equal([true, false, false, false], paths.Select(files.IsMountPoint));
        Assert.Equal([false, true, false, false], paths.Select(files.IsLink));
    }

    private static SimFileSystem WithOldFile()
    {
        SimFileSystem disk = new();
        disk.WriteFile("/file", "old"u8);
        disk.MakeDurable();
        return disk;
    }

    private static string TextOf(SimFileSystem disk, string path) => Encoding.ASCII.GetString(disk.ReadFile(path));

    private static IEnumerable<SimFileSystem> AfterPowerCuts(SimFileSystem disk) => Enumerable.Range(0, PowerCuts).Select(seed => disk.Crash(new SeededRandom((ulong)seed)));
}
