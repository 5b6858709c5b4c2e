using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

public sealed class CoverageTests
{
    /// <summary>The files for systemd are started through the commands of packaging/README.md. No test runs Windows.</summary>
    [Fact]
    public void Every_file_that_is_shipped_for_Linux_is_named_by_a_test_or_by_a_command_that_a_test_runs()
    {
        string tests = string.Concat(Directory.GetFiles(ShippedFiles.PathOf("tests/Tenet.Interop.Tests/Shipped"), "*.cs", SearchOption.AllDirectories).Select(File.ReadAllText));
        string commands = string.Concat(((string[])["systemd", "In the place of Debian's etcd"]).SelectMany(static heading => ShippedFiles.Blocks("packaging/README.md", heading, "sh")));
        Assert.Empty(
            from directory in Directory.GetDirectories(ShippedFiles.PathOf("packaging"))
            where Path.GetFileName(directory) != "windows"
            from file in Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            where !tests.Contains($"\"{Path.GetRelativePath(SourceTree.Root, file)}\"", StringComparison.Ordinal)
            where !commands.Contains($" {Path.GetFileName(file)} ", StringComparison.Ordinal)
            select file);
    }
}
