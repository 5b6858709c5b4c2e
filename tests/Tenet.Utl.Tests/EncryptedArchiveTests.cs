using Tenet.Foundation.Files;
using Tenet.Utl.Tests.Support;

namespace Tenet.Utl.Tests;

/// <summary>
/// An archive in format version 2, which every later release must read. A member wrote it up to revision 6, was restored with a bump of 1000, and wrote two more
/// keys. The hashes are what the members answered. Never write these files again: a new format gets a folder of its own.
/// </summary>
public sealed class EncryptedArchiveTests
{
    private const string Parent = "912beb12aacfbd7f";
    private const string Child = "c1f1ca490c9a4577";

    private static readonly string Archive = Path.Combine(SourceTree.Root, "tests/Tenet.Utl.Tests/Archives/version2");

    [Theory]
    [InlineData(Parent, "10 objects, 0 problems\n")]
    [InlineData("", "15 objects, 0 problems\n")]
    [InlineData(Child, "5 objects, 0 problems\n")]
    public async Task Both_timelines_pass_verification(string cluster, string summary) =>
        Assert.EndsWith(summary, (await Run("verify", "--cluster", cluster)).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("--to-revision=6", "2939948653, 6, 3")]
    [InlineData("--to-time=2026-12-26T23:53:20Z", "2939948653, 6, 3")]
    [InlineData("--to-revision=1008", "4219748013, 1008, 1006")]
    [InlineData("--to-revision=0", "4219748013, 1008, 1006")]
    public async Task A_restore_finds_its_timeline_and_has_the_hash_of_the_original(string target, string hashAndRevisions)
    {
        using TemporaryDirectory directory = new();
        ToolRun restore = await Run("restore", target, "--bump-revision=0", "--data-dir", directory["data"], "--initial-cluster-token=restored-2");
        Assert.True(restore.ExitCode == 0, restore.Errors);
        Assert.Contains("leave --bump-revision out", restore.Errors, StringComparison.Ordinal);
        Assert.StartsWith(hashAndRevisions, (await ToolRun.Of(OsFileSystem.Instance, "hashkv", directory["data/member/snap/db"])).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("the revision would go back", "--to-revision=6", "--bump-revision=1000", "--mark-compacted")]
    [InlineData("whose entry 4 is meant", "--to-index=4")]
    [InlineData("the archive begins later for the cluster c1f1", "--to-time=2026-12-26T23:53:24Z")]
    public async Task A_restore_that_is_in_doubt_is_refused(string reason, params string[] words)
    {
        using TemporaryDirectory directory = new();
        ToolRun restore = await Run(["restore", "--data-dir", directory["data"], "--initial-cluster-token=restored-2", .. words]);
        Assert.NotEqual(0, restore.ExitCode);
        Assert.Contains(reason, restore.Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory["data/member"]));
    }

    [Fact]
    public async Task The_token_of_the_last_restore_does_not_give_the_state_before_it()
    {
        using TemporaryDirectory directory = new();
        ToolRun restore = await Run(
            "restore", "--data-dir", directory["data"], "--name=n2", "--initial-cluster=n2=http://127.0.0.1:31511", "--initial-advertise-peer-urls=http://127.0.0.1:31511",
            "--initial-cluster-token=restored-1", "--bump-revision=1000", "--mark-compacted");
        Assert.Contains("another --initial-cluster-token, such as restored-2", restore.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrong_key_is_not_called_damage()
    {
        using TemporaryDirectory directory = new();
        await File.WriteAllTextAsync(directory["keys"], Convert.ToBase64String(new byte[32]));
        foreach (string[] command in (string[][])[["get", "a"], ["verify"]])
        {
            ToolRun run = await Run([.. command, "--backup-key-file", directory["keys"]]);
            Assert.Contains("Error: wrong key: ", run.Errors, StringComparison.Ordinal);
            Assert.DoesNotMatch("damage|corrupt", run.Errors + run.Output);
        }
    }

    private static Task<ToolRun> Run(params string[] words) =>
        ToolRun.Of(OsFileSystem.Instance, ["backup", words[0], "--backup-url", new Uri(Archive).AbsoluteUri, "--backup-key-file", Archive + ".keys", .. words[1..]]);
}
