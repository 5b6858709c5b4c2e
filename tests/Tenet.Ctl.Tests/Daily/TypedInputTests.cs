using System.Text;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Tests.Undoing;

namespace Tenet.Ctl.Tests.Daily;

/// <summary>What a command does with input that it cannot use whole, and with names that a terminal would obey.</summary>
public sealed class TypedInputTests
{
    [Theory]
    [InlineData("put /a hello world", "", 128)]
    [InlineData("watch /a /b /c", "", 128)]
    [InlineData("watch -i /a", "", 128)]
    [InlineData("help get /a", "", 128)]
    [InlineData("role grant-permission r read  /b", "", 128)]
    [InlineData("txn", "\nput /a 1\nput /b hello world\n\n\n", 3)]
    [InlineData("txn", "\nput /a 1\nget /a /b /c\n\n\n", 3)]
    [InlineData("txn", "ver(\"/a\") = \"0\" and ver(\"/b\") = \"1\"\n\nput /a 1\n\n\n", 3)]
    public async Task A_stray_word_is_refused_and_nothing_is_written(string line, string input, int exitCode)
    {
        await using Stage stage = await Stage.StartAsync();
        (await stage.RunAsync(line, () => Task.FromResult(input))).Says(exitCode, "Error: ");
        Assert.Empty(await stage.KeysAsync());
    }

    [Theory]
    [InlineData("put /a", "", "y\n")]
    [InlineData("txn", "", "y")]
    [InlineData("txn", "", "ver(\"a\") = \"0\"\n")]
    [InlineData("txn", "\n", "put a b\n")]
    [InlineData("watch -i", "", "y")]
    [InlineData("user add ann", "", "y")]
    public async Task Endless_input_is_refused(string line, string start, string repeated)
    {
        await using Stage stage = await Stage.StartAsync();
        using EndlessStream input = new(Encoding.ASCII.GetBytes(start), Encoding.ASCII.GetBytes(repeated));

        (await RunAsync(stage, line.Split(' '), input)).Says(3, "Error: standard input ");

        Assert.Empty(await stage.KeysAsync());
    }

    [Fact]
    public async Task A_higher_limit_of_requests_admits_more_input()
    {
        await using Stage stage = await Stage.StartAsync(static member => member with { MaxRequestBytes = 10 << 20 });
        using MemoryStream input = new(new byte[9 << 20]);
        (await RunAsync(stage, ["put", "/a", $"--max-request-bytes={10 << 20}"], input)).Says(0, "OK");
    }

    [Fact]
    public async Task A_terminal_gets_names_escaped_and_a_script_gets_their_bytes()
    {
        const string Name = "a\e[2J\nb\u202e";
        await using Stage stage = await Stage.StartAsync(static member => member with { Name = "a\e[2J" });
        await stage.GrantAsync(7);
        await stage.PutAsync(Name, "v", 7);
        await stage.Client.Invoker.UnaryAsync(AuthMethods.UserAdd, new() { Name = Name, Password = "p" }, CallOptions.None);
        string[][] lines =
        [
            ["role", "add", Name], ["role", "grant-permission", Name, "read", Name, "--prefix"], ["user", "grant-role", Name, Name],
            ["member", "list"], ["member", "list", "-w", "table"], ["user", "list"], ["user", "get", Name], ["user", "get", Name, "--detail"], ["role", "list"], ["role", "get", Name],
            ["lease", "timetolive", "7", "--keys"], ["get", "a", "--prefix"], ["get", "a", "--prefix", "--keys-only"], ["put", Name, "v", "--ignore-lease", "--prev-kv"],
        ];
        foreach (string[] line in lines)
        {
            string shown = (await RunAsync(stage, line, Stream.Null, isTerminal: true)).Says(0, line[0] == "member" ? @"a\x1b[2J" : @"a\x1b[2J\nb\u202e").Out;
            Assert.False(shown.AsSpan().ContainsAny('\e', '\u202e'), shown);
            if (line is not ["role", "add", _])
                (await RunAsync(stage, line, Stream.Null)).Says(0, "a\e[2J");
        }

        (await RunAsync(stage, ["role", "add", "büro\\\"1\""], Stream.Null, isTerminal: true)).Says(0, "Role büro\\\"1\" created");
    }

    private static async Task<ToolRun> RunAsync(Stage stage, string[] words, Stream input, bool isTerminal = false)
    {
        using MemoryStream output = new();
        using MemoryStream error = new();
        int code = await CommandTree.Create().RunAsync(
            [$"--endpoints={stage.Endpoint}", "--command-timeout=30s", "--dial-timeout=30s", .. words], new CommandConsole(input, output, error) { OutputIsTerminal = isTerminal });
        return new(code, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    private sealed class EndlessStream(byte[] start, byte[] repeated) : MemoryStream
    {
        private long _read;

        public override int Read(byte[] buffer, int offset, int count)
        {
            Assert.True(_read < 64 << 20, "the command reads on");
            for (int i = 0; i < count; i++, _read++)
                buffer[offset + i] = _read < start.Length ? start[_read] : repeated[(_read - start.Length) % repeated.Length];
            return count;
        }
    }
}
