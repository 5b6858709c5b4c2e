using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

public sealed class CoverageTests
{
    /// <summary>These folders go whole into a package that a test installs. No test runs Windows.</summary>
    private static readonly string[] Whole = ["deb", "helm", "rpm", "tools", "windows"];

    [Fact]
    public void The_README_shows_the_three_commands_that_a_test_runs() => Assert.Equal(
        $"n1# {ProductionSite.Step("Install")}n2# {ProductionSite.Step("Install", 1)}n3# {ProductionSite.Step("Install", 1)}",
        Assert.Single(ShippedFiles.Blocks("README.md", "Install", "console")));

    /// <summary>The files for systemd are started through the commands of packaging/README.md.</summary>
    [Fact]
    public void Every_file_that_is_shipped_for_Linux_is_named_by_a_test_or_by_a_command_that_a_test_runs()
    {
        string tests = string.Concat(Directory.GetFiles(ShippedFiles.PathOf("tests/Tenet.Interop.Tests/Shipped"), "*.cs", SearchOption.AllDirectories).Select(File.ReadAllText));
        string commands = string.Concat(
            ((string[])["systemd", "In the place of Debian's etcd", "Take over from etcd"]).SelectMany(static heading => ShippedFiles.Blocks("packaging/README.md", heading, "sh")));
        Assert.Empty(
            from directory in Directory.GetDirectories(ShippedFiles.PathOf("packaging"))
            where !Whole.Contains(Path.GetFileName(directory))
            from file in Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            where !tests.Contains($"\"{Path.GetRelativePath(SourceTree.Root, file)}\"", StringComparison.Ordinal)
            where !commands.ReplaceLineEndings(" ").Contains($" {Path.GetFileName(file)} ", StringComparison.Ordinal)
            select file);
    }
}
