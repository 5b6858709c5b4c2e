using System.ComponentModel;
using System.Reflection;
using System.Security.Cryptography;

namespace Tenet.Samples.Tests.Packages;

/// <summary>The inner packages keep what was released, and offer nothing more.</summary>
public sealed class BoundaryTests
{
    /// <summary>The options of a member need these.</summary>
    private static readonly string[] s_visible =
    [
        "AutoCompactionMode", "ConsoleMode", "DirectoryStore", "EtcdUrl", "IArchiveStore", "ILog", "InitialClusterState", "InitialMember", "LogField", "LogLevel", "MemberOptions",
        "QuotaMode", "TlsSettings",
    ];

    /// <summary>Each with the hash of its released members. The build makes sure that the lists in the project are true.</summary>
    public static TheoryData<string, string> Inner => new()
    {
        { "Tenet.Archive", "82a776f9896d" },
        { "Tenet.Bolt", "8803f26d75e3" },
        { "Tenet.CommandLine", "fa76097ef88a" },
        { "Tenet.Console", "5a1a159b44f1" },
        { "Tenet.Foundation", "df7bd1e16412" },
        { "Tenet.Json", "3c3b422dddb1" },
        { "Tenet.KeyFiles", "3c3b422dddb1" },
        { "Tenet.Offline", "3c3b422dddb1" },
        { "Tenet.Peer", "97bc01016aed" },
        { "Tenet.Proxy", "f469bc359201" },
        { "Tenet.Raft", "fcae017d5652" },
        { "Tenet.Rpc", "508505546fb0" },
        { "Tenet.Server", "56741b9e9e00" },
        { "Tenet.State", "4099c4674f9d" },
        { "Tenet.Transport", "67ed1814bd00" },
        { "Tenet.Undo", "3c3b422dddb1" },
        { "Tenet.Wal", "d14788ff9dbb" },
    };

    [Theory]
    [MemberData(nameof(Inner))]
    public void An_inner_package_gains_no_public_member_and_hides_its_types(string package, string released)
    {
        string folder = Path.Combine(SourceTree.Root, "src", package);
        string[] added = [.. File.ReadLines(Path.Combine(folder, "PublicAPI.Unshipped.txt")).Where(static line => line is not ("" or ['#', ..]))];
        Assert.True(added.Length == 0, $"{package} is an inner package. Make these internal:\n{string.Join('\n', added)}");
        Assert.Equal(released, Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(Path.Combine(folder, "PublicAPI.Shipped.txt"))))[..12]);

        Assert.Empty(
            from type in Assembly.Load(package).GetExportedTypes()
            where !type.IsNested && !s_visible.Contains(type.Name) && type.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never
            select type.FullName);
    }

    [Fact]
    public void Every_other_package_is_among_the_ten_of_the_README()
    {
        IEnumerable<string> all = Directory.GetDirectories(Path.Combine(SourceTree.Root, "src"), "Tenet.*").Select(static folder => Path.GetFileName(folder));
        string[] forUsers = [.. all.Except(Inner.Select(static row => (string)row[0]))];
        Assert.Equal(10, forUsers.Length);
        Assert.All(forUsers, package => Assert.Contains($"| [{package}](", File.ReadAllText(Path.Combine(SourceTree.Root, "README.md"))));
    }
}
