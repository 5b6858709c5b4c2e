using Tenet.CommandLine;
using Tenet.Ctl.Output;
using Tenet.Ctl.Pki;
using Tenet.Ctl.Tests.Undoing;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Tests;

public sealed class TableTests
{
    /// <summary>These keep etcdctl's formats, print a file or an address, or need the contexts of ContextTests. All others are walked, also a new one.</summary>
    private static readonly string[] WithoutTables =
    [
        "alarm", "auth", "check", "compaction", "completion", "defrag", "del", "downgrade", "elect", "endpoint", "get", "help", "lease", "lock", "make-mirror", "member",
        "move-leader", "options", "put", "role", "snapshot", "txn", "user", "version", "watch", "console", "export", "context",
    ];

    /// <summary>The arguments of a command, and what it must print. A member without CA and archive can only say that it has none.</summary>
    private static readonly Dictionary<string, (string Arguments, string Expected)> Cases = new()
    {
        ["history"] = ("", "REVISION +TIME +AUTHOR +KIND +KEY\n2 .* /a/1\n"),
        ["diff"] = ("--only 2", "/a/1"),
        ["rollback"] = ("--only 2 --dry-run", "/a/1"),
        ["import"] = ("--dry-run -", "empty"),
        ["quota list"] = ("", "FILL +LIVE +LIMIT +KEYS +LIMIT +QUOTA OF\n.* /a/\n"),
        ["quota set"] = ("/b/ --keys 1", "QUOTA OF\n.* /b/\n"),
        ["quota delete"] = ("/c/", "quota"),
        ["status"] = ("", "MEMBER +STATE"),
        ["usage"] = ("", "SHARE +KEYS"),
        ["top"] = ("--totals", "CALLER +CPU"),
        ["migrate"] = ("", "MEMBER +ROLE"),
        ["disconnect"] = ("user:nobody", "nobody"),
        ["token revoke"] = ("0123", "tenet init"),
    };

    [Fact]
    public async Task Every_command_of_Tenets_own_takes_the_format_table()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/a/1", "v");
        (await stage.RunAsync("quota set /a/ --keys 5")).Says(0);
        string[] paths = [.. CommandTree.Create().Root.Commands.ExceptBy(WithoutTables, static command => command.Name).SelectMany(Runnable)];

        Assert.Empty(Cases.Keys.Except(paths));
        foreach (string path in paths)
        {
            (string arguments, string expected) = Cases.GetValueOrDefault(path, ("", "."));
            ToolRun run = await stage.RunAsync($"{path} -w table {arguments}".Trim());
            Assert.False(run.ExitCode == ExitCode.BadArguments || run.Error.Contains("output format", StringComparison.Ordinal), $"{path}: {run.Error}");
            Assert.DoesNotContain("Usage:", run.Error);
            Assert.Matches(expected, run.Out + run.Error);
        }
    }

    [Fact]
    public void Tokens_and_CAs_have_a_row_each_and_the_next_step_stays()
    {
        ClusterRecord record = new()
        {
            Ca = new() { Pin = new('a', 64), Expires = 4_000_000_000 },
            OldCa = new() { Pin = new('b', 64), Expires = 4_000_000_000, Users = { "shop" } },
            Tokens = { new RecordedToken { Id = "0123", Expires = 60 } },
        };

        Assert.Matches("ID .* STATE .* TIME (?s:.*) 0123 .* expired .* 1970-01-01T00:01:00Z ", Tool.Print(TokenCommands.Listed(record), OutputFormat.Table));
        Assert.Matches("USERS(?s:.*) current .* a{16} .*\n.* old .* b{16} .* shop (?s:.*)\nNext: run 'tenetctl user issue' for shop", Tool.Print(CaCommands.Shown(record), OutputFormat.Table));
    }

    private static IEnumerable<string> Runnable(Command command) => command.Run is null ? command.Commands.SelectMany(Runnable) : [command.Path["tenetctl ".Length..]];
}
