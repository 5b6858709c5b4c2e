using Tenet.Foundation.Files;
using Tenet.Utl.Tests.Support;

namespace Tenet.Utl.Tests;

/// <summary>
/// An archive in format version 1, which every later release must read. A member wrote it while etcdctl made puts, a lease, a user, a deletion and a
/// compaction. The hashes are what that member answered. Never write these files again: a new format gets a folder of its own.
/// </summary>
public sealed class ReleasedArchiveTests
{
    private static readonly Uri Archive = new(Path.Combine(SourceTree.Root, "tests/Tenet.Utl.Tests/Archives/version1"));

    [Fact]
    public async Task The_released_archive_passes_verification() => Assert.Equal("5 objects, 0 problems\n", (await Run("verify")).Output);

    [Theory]
    [InlineData("--to-revision=3", "465338337, 3, ")]
    [InlineData("--to-revision=5", "4046783012, 5, ")]
    [InlineData("--to-revision=8", "1668364387, 8, 4")]
    public async Task A_restore_has_the_hash_of_the_original(string target, string hashAndRevision)
    {
        using TemporaryDirectory directory = new();
        ToolRun restore = await Run("restore", target, "--bump-revision=0", "--data-dir", directory["data"], "--initial-cluster-token=restored-1");
        Assert.True(restore.ExitCode == 0, restore.Errors);
        Assert.StartsWith(hashAndRevision, (await ToolRun.Of(OsFileSystem.Instance, "hashkv", directory["data/member/snap/db"])).Output, StringComparison.Ordinal);
    }

    private static Task<ToolRun> Run(params string[] words) => ToolRun.Of(OsFileSystem.Instance, ["backup", .. words, "--backup-url", Archive.AbsoluteUri]);
}
