using System.IO.Pipelines;
using Tenet.CommandLine;
using Tenet.Hosting;
using Tenet.Server;

namespace Tenet.Ctl.Tests;

/// <summary><c>get --at</c> and <c>watch --since</c>.</summary>
public sealed class TimeFlagTests
{
    [Fact]
    public async Task A_time_gives_the_keys_of_then_and_the_changes_since()
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        string[] cluster = ["--endpoints", member.Urls[0], "--command-timeout=60s"];
        await Tool.RunAsync(["put", "color", "green", .. cluster]);

        // The member notes a write after it has answered. A question that it can answer shows that it has.
        await Eventually.TrueAsync("the write is in the past", async _ => (await Tool.RunAsync(["get", "color", "--at=0s", .. cluster])).Out == "color\ngreen\n");
        string then = $"{DateTimeOffset.UtcNow:O}";
        await Tool.RunAsync(["put", "color", "blue", .. cluster]);
        await Tool.RunAsync(["del", "color", .. cluster]);

        Assert.Equal((0, "color\ngreen\n", "Point: r2\n"), Points.Short(await Tool.RunAsync(["get", "color", "--at", then, .. cluster])));
        Assert.Equal((0, "color\nblue\n", "Point: r3\n"), Points.Short(await Tool.RunAsync(["get", "color", "--at=3", .. cluster])));
        Assert.Equal(["PUT", "color", "blue", "DELETE", "color"], await FirstLinesAsync(5, ["watch", "color", "--since", then, .. cluster]));

        (int exitCode, _, string error) = await Tool.RunAsync(["get", "color", "--at", "2 hours ago", .. cluster]);
        Assert.Equal(1, exitCode);
        Assert.Matches(@"^Error: '2 hours ago': no member that answers knows the revision at \S+Z\. This one knows the times from \S+Z on\. The member has no archive \(--backup-url\)\n$", error);

        await Tool.RunAsync(["compaction", "4", .. cluster]);
        foreach (string[] command in new string[][] { ["get", "color", "--at", then], ["watch", "color", "--since", then] })
            Assert.Matches("revision 2 ha(s|ve) been compacted.* The member has no archive", (await Tool.RunAsync([.. command, .. cluster])).Error);
    }

    [Theory]
    [InlineData("get k --at=5m --rev=3", "cannot be set at the same time")]
    [InlineData("watch k --since=5m --rev=3", "cannot be set at the same time")]
    [InlineData("get k --at=", "the time is empty")]
    [InlineData("get k --at=0", "is no revision")]
    [InlineData("get k --at=01/02/2026", "is ambiguous")]
    [InlineData("watch k --since=soon", "is not a time")]
    public async Task A_wrong_time_is_refused_before_the_cluster_is_asked(string line, string reason)
    {
        (int exitCode, _, string error) = await Tool.RunAsync([.. line.Split(' '), "--endpoints=127.0.0.1:1"]);
        Assert.Equal(ExitCode.BadArguments, exitCode);
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [RealEtcdFact]
    public async Task With_etcd_a_time_is_refused_and_a_revision_works()
    {
        using TemporaryDirectory directory = new();
        using RealEtcd etcd = new(directory["etcd"]);
        etcd.Control("put", "color", "green");
        etcd.Control("put", "color", "blue");
        string[] get = ["get", "color", "--endpoints", etcd.ClientUrl, "--command-timeout=60s"];
        Assert.StartsWith("Error: '1s': this endpoint keeps no times", (await Tool.RunAsync([.. get, "--at=1s"])).Error, StringComparison.Ordinal);
        Assert.Equal((0, "color\ngreen\n", "Point: r2\n"), Points.Short(await Tool.RunAsync([.. get, "--at=2"])));
    }

    internal static async Task<List<string?>> FirstLinesAsync(int count, string[] words)
    {
        Pipe output = new();
        using CancellationTokenSource stop = new(TimeSpan.FromMinutes(1));
        Task running = CommandTree.Create().RunAsync(words, new CommandConsole(Stream.Null, output.Writer.AsStream(), Stream.Null), stop.Token);
        using StreamReader reader = new(output.Reader.AsStream());
        List<string?> lines = [];
        while (lines.Count < count)
            lines.Add(await reader.ReadLineAsync(stop.Token));
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return lines;
    }
}
