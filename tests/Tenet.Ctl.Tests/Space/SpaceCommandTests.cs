using System.Text;
using System.Text.Json;
using Tenet.CommandLine;
using Tenet.Ctl.Keys;
using Tenet.Offline.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Tests.Space;

public sealed class SpaceCommandTests
{
    [Fact]
    public async Task The_tables_name_what_is_large_and_what_is_rewritten()
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await FillAsync(member);
        await member.RunAsync("compaction", "3");

        string[] lines = (await member.RunAsync("usage", "--limit=2")).Split('\n');

        Assert.Matches(@"^The database has .+, of which .+ are in use\. It fills \d+% of its quota of 4\.0 MB\.$", lines[2]);
        Assert.Matches(@"^FULL +OF +KEYS +HISTORY +GAPS +LEASES +USERS +LIMIT\n +\d+% +4\.0 MB .* quota$", $"{lines[5]}\n{lines[6]}");
        Assert.Equal(
            """
            5 keys at revision 11.
            Writes are counted since the compaction at revision 3.
            The growth of live data is not known yet: a member needs up to three days after its start.

            SHARE  KEYS   LIVE  HISTORY  WRITES  PREFIX
              98%     2  30 kB      0 B       0  /registry/pods/
               2%     1  130 B    520 B       5  /registry/leases/
              <1%     2   70 B     26 B       3  (2 more)
             100%     5  30 kB    546 B       8  (total)

             LIVE  HISTORY  WRITES  LARGEST KEYS
            20 kB      0 B       0  /registry/pods/a/web
            10 kB      0 B       0  /registry/pods/b/db

             LIVE  HISTORY  WRITES  MOST REWRITTEN KEYS
            130 B    520 B       5  /registry/leases/n1
             26 B     26 B       2  compact_rev_key

            """,
            string.Join('\n', [lines[0], lines[1], lines[3], .. lines[Array.IndexOf(lines, "", 5)..]]));
    }

    [Fact]
    public async Task Flags_choose_depth_separator_and_order()
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await FillAsync(member);

        Assert.Equal(["/registry/", "compact_rev_key"], Names(await member.UsageAsync("--depth=1")));
        Assert.Equal(["/registry/pods/a/", "/registry/pods/b/"], Names(await member.UsageAsync("/registry/p")));
        Assert.Equal("compact_rev_", (await member.UsageAsync("--separator=_", "c")).GetProperty("total").GetProperty("name").GetString());
        JsonElement written = await member.UsageAsync("--sort=writes", "--limit=1");
        Assert.Equal(["/registry/leases/"], Names(written));
        Assert.Equal((3, 5), (written.GetProperty("other_prefixes").GetInt32(), written.GetProperty("others").GetProperty("writes").GetInt32()));
        Assert.StartsWith("0 keys with the prefix /nothing at revision 11.\n", await member.RunAsync("usage", "/nothing"));
    }

    [Fact]
    public async Task Names_cannot_control_the_terminal_or_pass_for_other_rows()
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await member.PutAsync(RawText.Decode([.. "\e[2J\u202e\n"u8, 0xff, .. "/k"u8]), 10);
        await member.PutAsync("(total)", 10);

        string text = await member.RunAsync("usage");

        Assert.Contains("""  "\x1b[2J\u202e\n\xff/" """.TrimEnd() + "\n", text);
        Assert.Contains("  \"(total)\" (key)\n", text);
        Assert.Equal(@"\x1b[2J\u202e\n\xff/", Names(await member.UsageAsync())[0]);
    }

    [Fact]
    public async Task A_user_is_told_that_only_a_part_is_counted()
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await FillAsync(member);
        await AddUsersAsync(member);

        string text = await member.RunAsync("--user=app:pw", "usage");
        (int code, _, string error) = await member.TryAsync("--user=app:pw", "usage", "/registry/leases/");

        Assert.StartsWith("2 keys with the prefix /registry/pods/ at revision 11.\nOnly the keys that you may read are counted.\n", text);
        Assert.DoesNotContain("database", text);
        Assert.Equal((1, "Error: etcdserver: permission denied: name a prefix that this user may read\n"), (code, error));
    }

    [Theory]
    [InlineData("--depth must be between 1 and 8", "--depth=0")]
    [InlineData("--limit must be between 1 and 1000", "--limit=1001")]
    [InlineData("--sort must be size or writes", "--sort=name")]
    [InlineData("--separator must not be empty", "--separator=")]
    [InlineData("usage command takes at most one argument, the prefix", "a", "b")]
    public async Task Wrong_arguments_are_refused_before_a_call(string problem, params string[] words) =>
        Assert.Equal((128, "", $"Error: {problem}\n"), await Tool.RunAsync([$"--endpoints=127.0.0.1:{Ports.Next()}", "usage", .. words]));

    [Theory]
    [InlineData(false, 5_000_000, "Live data grows by 5.0 MB a day, mostly below /jobs/, and fills this member's disk in about 9 days.\n")]
    [InlineData(false, 0, "Live data shows no steady growth.\n")]
    [InlineData(true, 5_000_000, """ "bytes_per_day":5000000,"limit":"disk","limit_bytes":99,"days_left":9,"prefix":"/jobs/"}""")]
    [InlineData(true, 0, """ "days_left":null""")]
    public void A_forecast_says_when_and_where(bool asJson, long rate, string expected)
    {
        GrowthForecast growth = new() { IsKnown = true, BytesPerDay = rate, DaysLeft = 9, IsLimitDisk = true, LimitBytes = 99, Prefix = Bytes.Of("/jobs/") };
        using MemoryStream stream = new();
        OutputWriter output = new(stream);

        new SpaceReport(new() { Header = new(), Total = new(), Growth = growth }, IsByWrites: false).Write(output, asJson);
        output.Flush();

        Assert.Contains(expected.TrimStart(), Encoding.UTF8.GetString(stream.ToArray()));
    }

    [RealEtcdFact]
    public async Task Etcd_gives_the_same_keys_and_bytes_and_the_rest_is_unknown()
    {
        await using SpaceSubject member = await SpaceSubject.TenetAsync();
        await using SpaceSubject etcd = SpaceSubject.Etcd();
        foreach (SpaceSubject subject in (SpaceSubject[])[member, etcd])
        {
            await FillAsync(subject);
            for (int i = 0; i < 100; i++)
                await subject.PutAsync($"/registry/events/{i}", i);
            await subject.RunAsync("compaction", "now");
        }

        (JsonElement expected, JsonElement read) = (await member.UsageAsync(), await etcd.UsageAsync());
        (_, string text, string progress) = await etcd.TryAsync("usage");

        Assert.Equal((JsonValueKind.Null, JsonValueKind.Null), (read.GetProperty("growth").ValueKind, read.GetProperty("quotas").ValueKind));
        Assert.StartsWith("Error: this endpoint has no quotas for prefixes: it is etcd", (await etcd.TryAsync("quota", "list")).Error);
        foreach (string part in (string[])["revision", "total", "prefixes", "largest_keys"])
            Assert.Equal(expected.GetProperty(part).GetRawText().Replace("\"history_bytes\":0,\"writes\":0", "\"history_bytes\":null,\"writes\":null"), read.GetProperty(part).GetRawText());
        Assert.All((string[])["compact_revision", "most_written_keys"], part => Assert.Equal(JsonValueKind.Null, read.GetProperty(part).ValueKind));
        Assert.Contains("History and writes are unknown (?)", text);
        Assert.Contains("30 kB        ?       ?  /registry/pods/\n", text);
        Assert.StartsWith("This member cannot count its keys itself. Reading 105 keys at revision 111.\n", progress);
        Assert.Contains("cannot tell the writes", (await etcd.TryAsync("usage", "--sort=writes")).Error);
        await AddUsersAsync(etcd);
        Assert.StartsWith("2 keys", await etcd.RunAsync("--user=app:pw", "usage", "/registry/pods/"));
        Assert.EndsWith("name a prefix that this user may read\n", (await etcd.TryAsync("--user=app:pw", "usage")).Error);
    }

    [RealEtcdFact]
    public async Task Among_endpoints_of_etcd_and_Tenet_it_is_Tenet_that_counts()
    {
        await using SpaceSubject etcd = SpaceSubject.Etcd();
        await using SpaceSubject tenet = await SpaceSubject.TenetAsync();
        await FillAsync(etcd);
        await FillAsync(tenet);

        // Which endpoint has the first turn is up to the client.
        foreach (string endpoints in Enumerable.Repeat(new[] { $"{etcd.Url},{tenet.Url}", $"{tenet.Url},{etcd.Url}" }, 4).SelectMany(static both => both))
        {
            (int code, string output, string error) = await Tool.RunAsync([$"--endpoints={endpoints}", "--dial-timeout=30s", "usage", "--sort=writes", "-w", "json"]);
            Assert.True(code == 0, error);
            Assert.Equal("/registry/leases/", Names(JsonElement.Parse(output))[0]);
        }
    }

    [RealEtcdFact]
    [Trait("Run", "Long")]
    public async Task Reading_from_etcd_outlasts_large_values_and_a_compaction()
    {
        await using SpaceSubject etcd = SpaceSubject.Etcd(quotaBytes: 1 << 30);
        for (int i = 0; i < 100; i++)
            await etcd.PutAsync($"{i:000}", i < 40 ? 1 : 1_400_000);
        using MemoryStream output = new();
        using InterferingStream errors = new(() => Task.Run(async () =>
        {
            await etcd.PutAsync("later", 1);
            await etcd.RunAsync("compaction", "now");
        }).GetAwaiter().GetResult());

        int code = await CommandTree.Create(null).RunAsync([$"--endpoints={etcd.Url}", "--command-timeout=1m", "usage"], new CommandConsole(Stream.Null, output, errors));

        Assert.Contains("Starting again.", Encoding.UTF8.GetString(errors.ToArray()));
        Assert.Equal(0, code);
        Assert.StartsWith("101 keys at revision 102.\n", Encoding.UTF8.GetString(output.ToArray()));
        Assert.Matches(@"101 +84 MB +\? +\?  \(total\)", Encoding.UTF8.GetString(output.ToArray()));
    }

    private static string[] Names(JsonElement usage) => [.. usage.GetProperty("prefixes").EnumerateArray().Select(static row => row.GetProperty("name").GetString()!)];

    private static async Task FillAsync(SpaceSubject member)
    {
        await member.PutAsync("/registry/pods/a/web", 20_000);
        await member.PutAsync("/registry/pods/b/db", 10_000);
        for (int i = 0; i < 5; i++)
            await member.PutAsync("/registry/leases/n1", 101);
        await member.PutAsync("/registry/secrets/a/token", 9);
        await member.PutAsync("compact_rev_key", 1);
        await member.PutAsync("compact_rev_key", 1);
    }

    private static async Task AddUsersAsync(SpaceSubject member)
    {
        string[] commands =
        [
            "user add root:pw", "user grant-role root root", "user add app:pw", "role add pods", "role grant-permission pods read /registry/pods/ --prefix",
            "user grant-role app pods", "auth enable",
        ];
        foreach (string command in commands)
            await member.RunAsync(command.Split(' '));
    }

    /// <summary>Acts when the first line is shown: the revision is chosen then, and no page is read.</summary>
    private sealed class InterferingStream(Action act) : MemoryStream
    {
        private Action? _act = act;

        public override void Flush()
        {
            if (Length > 0)
                Interlocked.Exchange(ref _act, null)?.Invoke();
        }
    }
}
