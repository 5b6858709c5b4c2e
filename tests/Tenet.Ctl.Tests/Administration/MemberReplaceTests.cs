using System.Text;
using Tenet.CommandLine;
using Tenet.Ctl.Tests.Backups;

namespace Tenet.Ctl.Tests.Administration;

/// <summary>What <c>member replace</c> shows while it waits. The replacement itself is tested with real members.</summary>
public sealed class MemberReplaceTests
{
    [Theory]
    [InlineData(true, "\rwaiting for each member to answer\e[K\r\e[K")]
    [InlineData(false, "")]
    public async Task Only_a_terminal_shows_the_wait_for_the_members_and_the_line_is_gone_before_the_result(bool isTerminal, string shown)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        string[] words = ["member", "replace", "m9", "--peer-urls=http://127.0.0.1:1", $"--endpoints={cluster[1].Url}", "--dial-timeout=30s", "--command-timeout=30s"];
        using MemoryStream error = new();

        await CommandTree.Create(null).RunAsync(words, new CommandConsole(Stream.Null, Stream.Null, error) { ErrorIsTerminal = isTerminal });

        Assert.StartsWith($"{shown}Error: no member has the name or ID m9", Encoding.UTF8.GetString(error.ToArray()), StringComparison.Ordinal);
    }
}
