using System.Text;
using System.Text.Json;
using Tenet.CommandLine;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Tests.Usage;

public class TopTests
{
    private const string CannotTell = "this member cannot tell who uses it: it is etcd, an older Tenet or a gRPC proxy";

    [Fact]
    public async Task A_pipe_gets_rates_once_and_hostile_names_as_text()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        string expected = $"""
            {member.Url}  member abc  up 104s  memory 120 MB of 400 MB  waiting: 3 for memory, 1 for threads

            CALLER                                          CPU  CALLS/S  FAIL/S  SHED/S    IN/S   OUT/S  MEMORY  WATCH   LAG  CONNS
            user:alice                                    25.0%      100       2     0.5  2.0 kB  3.0 MB     0 B      0     0      2
            user:\x1b[2J\u009b\u202e\xff\n\"\\ \x20é\x20   0.0%        0       0       0     0 B     0 B  120 MB      7  5000      1

            METHOD                    CPU  CALLS/S  FAIL/S  SHED/S    IN/S   OUT/S  MEMORY  WATCH  LAG
            /etcdserverpb.KV/Range  25.0%      100       2     0.5  2.0 kB  3.0 MB     0 B      0    0

            PREFIX             CPU  CALLS/S  FAIL/S  SHED/S    IN/S   OUT/S  MEMORY  WATCH  LAG
            /registry/pods/  25.0%      100       2     0.5  2.0 kB  3.0 MB     0 B      0    0

            SLOW/FAILED           TOOK  CALLER      ADDRESS        METHOD       KEY       STATUS
            2023-11-14T22:13:20Z  1.5s  user:alice  10.0.0.7:4000  /\x1b]0;x\a  \xc0\x9b  Unavailable: a\r\n\u202eb

            """;
        (int code, string output, string error) = await TopAsync(member.Url);
        Assert.Equal(expected, output);
        Assert.Equal((0, ""), (code, error));
    }

    [Fact]
    public async Task Totals_are_shown_instead_of_rates_and_the_limit_applies()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        string[] lines = (await TopAsync(member.Url, "--totals", "--limit", "1", "--sort", "calls")).Out.Split('\n');
        Assert.Equal("CALLER        CPU  CALLS  FAILED  SHED      IN     OUT  MEMORY  WATCH  LAG  CONNS", lines[2]);
        Assert.Equal("user:alice  500ms   1200       4     1  4.0 kB  6.0 MB     0 B      0    0      2", lines[3]);
        Assert.Empty(lines[4]);
    }

    [Fact]
    public async Task Json_has_all_rows_with_totals_current_values_and_rates()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        using JsonDocument json = JsonDocument.Parse((await TopAsync(member.Url, "-w", "json", "--limit", "1", "--sort", "lag")).Out);
        JsonElement top = Assert.Single(json.RootElement.EnumerateArray());
        Assert.Equal(FakeMember.HostileText, top.GetProperty("callers")[0].GetProperty("name").GetString());
        Assert.Equal(
            """{"name":"user:alice","calls":1400,"failed_calls":8,"shed_calls":2,"received_bytes":8000,"sent_bytes":12000000,"cpu_seconds":1,"memory_bytes":0,"open_calls":0,"connections":2,"""
            + "\"watchers\":0,\"watch_lag\":0,\"calls_per_second\":100,\"failed_calls_per_second\":2,\"shed_calls_per_second\":0.5,\"received_bytes_per_second\":2000,"
            + "\"sent_bytes_per_second\":3000000,\"cpu_percent\":25}",
            top.GetProperty("callers")[1].GetRawText());
        Assert.Equal(@"\xc0\x9b", top.GetProperty("recent")[0].GetProperty("key").GetString());
    }

    [Fact]
    public async Task A_member_that_cannot_tell_is_named_and_the_rest_of_the_cluster_is_shown()
    {
        await using FakeMember etcd = await FakeMember.StartAsync(knowsUsage: false);
        await using FakeMember member = await FakeMember.StartAsync();
        etcd.ClusterUrls = [etcd.Url, member.Url];
        (int code, string output, string error) = await TopAsync(etcd.Url, "--cluster");
        Assert.Equal((1, $"Failed to get the usage of endpoint {etcd.Url} ({CannotTell})\n"), (code, error));
        Assert.StartsWith($"{member.Url}  member abc", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Permission_denied_says_that_root_is_needed()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        member.Refusal = EtcdErrors.PermissionDenied;
        Assert.Equal((1, "", $"Failed to get the usage of endpoint {member.Url} (permission denied: this needs a user with the root role, see --user)\n"), await TopAsync(member.Url));
    }

    [Fact]
    public async Task An_expired_token_is_renewed_and_a_wrong_password_ends_the_command()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        member.TokensExpire = true;
        (int code, _, string error) = await TopAsync(member.Url, "--user", "root:secret");
        Assert.Equal((0, ""), (code, error));
        Assert.Equal((2, "", $"Error: {EtcdErrors.AuthFailed.Message}\n"), await TopAsync(member.Url, "--user", "root:wrong"));
    }

    [Theory]
    [InlineData(128, "--sort must be one of cpu, calls, bytes, memory, watchers, lag", "--sort=size")]
    [InlineData(128, "--limit must not be negative", "--limit=-1")]
    [InlineData(128, "--interval must be between 100ms and 24h", "--interval=0s")]
    [InlineData(128, "top command takes no arguments", "callers")]
    [InlineData(4, "fields not supported as output format", "-w=fields")]
    public async Task Wrong_arguments_are_refused(int exitCode, string error, string word)
    {
        await using FakeMember member = await FakeMember.StartAsync();
        Assert.Equal((exitCode, "", $"Error: {error}\n"), await TopAsync(member.Url, word));
    }

    [Fact]
    public async Task A_terminal_is_refreshed_through_an_outage_and_restored_at_the_end()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        using Terminal terminal = new();
        using CancellationTokenSource stop = new();
        Task<int> top = CommandTree.Create().RunAsync(
            ["top", "--endpoints", member.Url, "--interval=100ms", "--command-timeout=2s"], new(Stream.Null, terminal, terminal) { OutputIsTerminal = true }, stop.Token);
        await terminal.ShowsAsync("25.0%");
        await member.DisposeAsync();
        await terminal.ShowsAsync("connection refused");
        await member.ListenAsync();
        await terminal.ShowsAsync("25.0%");
        await stop.CancelAsync();

        Assert.Equal(0, await top);
        Assert.StartsWith("\e[?1049h", terminal.Text, StringComparison.Ordinal);
        Assert.EndsWith("\e[?7h\e[?1l\e>\e[?1049l", terminal.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("\e[2J", terminal.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_terminal_is_given_back_if_no_member_can_tell()
    {
        await using FakeMember etcd = await FakeMember.StartAsync(knowsUsage: false);
        using Terminal terminal = new();
        CommandConsole console = new(Stream.Null, terminal, terminal) { OutputIsTerminal = true };
        Assert.Equal(1, await CommandTree.Create().RunAsync(["top", "--endpoints", etcd.Url], console).WaitAsync(Eventually.Limit));
        Assert.EndsWith($"\e[?1049lFailed to get the usage of endpoint {etcd.Url} ({CannotTell})\n", terminal.Text, StringComparison.Ordinal);
    }

    private static Task<(int ExitCode, string Out, string Error)> TopAsync(string url, params string[] flags) =>
        Tool.RunAsync(["top", "--endpoints", url, "--interval=100ms", "--dial-timeout=30s", "--command-timeout=30s", .. flags]);

    /// <summary>Output that can be read while it is written.</summary>
    private sealed class Terminal : MemoryStream
    {
        private volatile string _text = "";

        public string Text => _text;

        public override void Flush() => _text = Encoding.UTF8.GetString(ToArray());

        public Task ShowsAsync(string part) => Eventually.TrueAsync(part, () => Text.Split("\e[H")[^1].Contains(part, StringComparison.Ordinal));
    }
}
