using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Tests.Undoing;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Tests.Connecting;

/// <summary>Every command that etcdctl does not have names the endpoint, the cause and what to try.</summary>
public sealed class FailedConnectionTests
{
    /// <summary>They only read and write the user's files.</summary>
    private static readonly string[] Offline = ["context current", "context list", "context remove", "context use"];

    /// <summary>A command that is not here runs without arguments. If it needs some, it fails the test until it has a line.</summary>
    private static readonly Dictionary<string, string[]> Arguments = new()
    {
        ["console"] = ["--port=0"],
        ["context add"] = ["prod"],
        ["diff"] = ["/ --from 1"],
        ["disconnect"] = ["user:app", "user:app --cluster"],
        ["export"] = ["/"],
        ["import"] = ["FILES/a.env"],
        ["member replace"] = ["n1 --peer-urls=http://127.0.0.1:1"],
        ["quota delete"] = ["/a/"],
        ["quota set"] = ["/a/ --keys 1"],
        ["rollback"] = ["--only 2", "/a/ --to 1"],
        ["token revoke"] = ["00000001"],
        ["top"] = ["", "--cluster"],
        ["user issue"] = ["app --output FILES/app"],
        ["user revoke"] = ["app"],
    };

    [Theory]
    [InlineData("no server", "connection refused", "Check that the member runs")]
    [InlineData("http to TLS", "it does not answer without TLS", "write https://")]
    [InlineData("https to plain", "it does not speak TLS", "write http://")]
    [InlineData("unknown CA", "its certificate is from an unknown CA", "--cacert")]
    [InlineData("no certificate", "it wants a client certificate", "Give --cert and --key")]
    [InlineData("expired certificate", "expired.pem has expired at", "user issue")]
    public async Task Each_of_Tenets_own_commands_names_the_cause(string failure, string cause, string remedy)
    {
        await using TlsMember cluster = await TlsMember.StartAsync();
        await using Stage plain = await Stage.StartAsync();
        using TestAuthority stranger = new(cluster.Files.Path, "stranger");
        TestPair expired = cluster.Authority.Issue("expired", "app", DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(-1));
        await File.WriteAllTextAsync(cluster.Files["a.env"], "A=1\n");
        string ca = $"--cacert={cluster.Authority.File}";
        (string Url, string[] Flags) way = failure switch
        {
            "no server" => ($"http://127.0.0.1:{Ports.Next()}", []),
            "http to TLS" => (cluster.Url.Replace("https", "http", StringComparison.Ordinal), []),
            "https to plain" => (plain.Endpoint.Replace("http", "https", StringComparison.Ordinal), [ca]),
            "unknown CA" => (cluster.Url, [$"--cacert={stranger.File}", $"--cert={cluster.Client.CertFile}", $"--key={cluster.Client.KeyFile}"]),
            "no certificate" => (cluster.Url, [ca]),
            _ => (cluster.Url, [ca, $"--cert={expired.CertFile}", $"--key={expired.KeyFile}"]),
        };
        string[] own = [.. OwnCommands(CommandTree.Create().Root).Except(Offline)];
        Assert.Empty(Arguments.Keys.Concat(["history", "status", "backup now", "ca status", "migrate", "usage"]).Except(own));
        IEnumerable<string> lines = own.SelectMany(name => Arguments.GetValueOrDefault(name, [""]).Select(more => $"{name} {more}".TrimEnd()));

        string?[] silent = await Task.WhenAll(lines.Select(async line =>
        {
            string[] words = [$"--endpoints={way.Url}", .. way.Flags, .. line.Split(' ').Select(word => word.Replace("FILES", cluster.Files.Path, StringComparison.Ordinal))];
            (int code, string text) = await RunAsync(words, new(cluster.Files["contexts"]), cause);
            bool goesOn = line.StartsWith("console", StringComparison.Ordinal) || line.StartsWith("context add", StringComparison.Ordinal);
            return (code == 0) == goesOn && ((string[])[way.Url, cause, remedy]).All(text.Contains) ? null : $"{line} ends with {code}: {text}";
        }));

        Assert.True(silent.All(static one => one is null), string.Join("\n\n", silent.OfType<string>()));
    }

    [Fact]
    public async Task Commands_that_etcdctl_has_keep_its_text_and_exit_code()
    {
        string[] flags = [$"--endpoints=127.0.0.1:{Ports.Next()}", "--command-timeout=300ms"];
        foreach (string line in (string[])["get a", "put a b", "member list"])
        {
            (int code, _, string error) = await Tool.RunAsync([.. flags, .. line.Split(' ')]);
            Assert.Equal(1, code);
            Assert.Matches("""^\{"level":"warn".*retrying of unary invoker failed.*\}\nError: context deadline exceeded\n$""", error);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_command_of_etcdctl_that_ends_by_itself_ends_in_time_and_names_the_cause(bool isSilent)
    {
        using TemporaryDirectory files = new();
        using TcpListener silent = new(IPAddress.Loopback, 0);
        silent.Start();
        string endpoint = isSilent ? $"{silent.LocalEndpoint}" : $"127.0.0.1:{Ports.Next()}";
        string[] others = ["watch", "lock", "elect", "make-mirror", "version", "options", "help", "completion", "snapshot restore", "snapshot status"];
        string[] lines = [.. Examples(CommandTree.Create().Root), "lease keep-alive 1 --once", "lock a --who", "lock a --wait 0", "put a b --ttl 5", "del a --in-parts", "compaction now"];

        string?[] wrong = await Task.WhenAll(lines.Select(async line =>
        {
            string cause = isSilent ? "" : "refused";
            Task<(int, string)> running = RunAsync([$"--endpoints={endpoint}", .. line.Split(' ')], new(null), cause, line == "txn" ? "\nput a b\n\n\n" : "pw\npw\n");
            if (await Task.WhenAny(running, Task.Delay(Eventually.Limit)) != running)
                return $"{line} still waits";
            (int code, string text) = await running;
            return code != 0 && text.Contains(cause, StringComparison.Ordinal) ? null : $"{line} ends with {code}: {text}";
        }));

        Assert.True(wrong.All(static one => one is null), string.Join("\n\n", wrong.OfType<string>()));

        IEnumerable<string> Examples(Command command) => command.Commands.SelectMany(Examples).Concat(command.Path.Split(' ', 2)[^1] switch
        {
            var name when command.Run is null || !EtcdctlCommands.Has(command) || others.Contains(name) => [],
            "snapshot save" => [$"snapshot save {files["db"]}"],
            "txn" => ["txn"],
            _ => (string[])[command.Example.Split('\n').First(static line => line.StartsWith("tenetctl ", StringComparison.Ordinal))["tenetctl ".Length..]],
        });
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task The_time_for_typing_does_not_count()
    {
        await using Stage stage = await Stage.StartAsync();
        ToolRun run = await stage.RunAsync("txn --command-timeout=2s", static async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(2.1));
            return "\nput a b\n\n\n";
        });
        run.Says(0, "SUCCESS");
    }

    [Fact]
    public async Task Only_a_write_that_was_sent_and_not_answered_may_have_been_applied()
    {
        const string Unknown = "warning: the write may have been applied";
        await using Stage stage = await Stage.StartAsync();
        await stage.RelayAsync();
        stage.AroundTxn = static async send =>
        {
            await send();
            throw EtcdErrors.Timeout.ToException();
        };

        Task<ToolRun> TxnAsync(string lines) => stage.RunAsync("txn", () => Task.FromResult(lines));

        ToolRun lost = (await TxnAsync("\nput /a/1 v\n\n\n")).Says(1, Unknown);
        Assert.EndsWith("Error: etcdserver: request timed out\n", lost.Error, StringComparison.Ordinal);
        Assert.Equal(["/a/1=v"], await stage.KeysAsync());

        stage.AroundTxn = static _ => throw EtcdErrors.PermissionDenied.ToException();
        Assert.DoesNotContain(Unknown, (await TxnAsync("\nput /a/2 v\n\n\n")).Says(1, "permission denied").Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_endpoint_is_named_with_its_own_cause_and_without_its_secret()
    {
        await using TlsMember cluster = await TlsMember.StartAsync();
        string down = $"127.0.0.1:{Ports.Next()}";
        string[] words = [$"--endpoints=https://ann:hidden@{down},{cluster.Url}", $"--cacert={cluster.Authority.File}", "history"];

        (_, string text) = await RunAsync(words, new(null), "it wants a client certificate");

        Assert.Contains($"connect to https://{down}: connection refused.", text, StringComparison.Ordinal);
        Assert.Contains($"connect to {cluster.Url}: it wants a client certificate", text, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", text, StringComparison.Ordinal);
    }

    private static IEnumerable<string> OwnCommands(Command command) => command.Commands.SelectMany(OwnCommands)
        .Concat(command.Run is null || EtcdctlCommands.Has(command) ? [] : [command.Path.Split(' ', 2)[1]]);

    /// <summary>On a busy machine, a short time may be over before the first attempt has failed. The command then gets more.</summary>
    private static async Task<(int Code, string Text)> RunAsync(string[] words, ContextStore contexts, string cause, string input = "")
    {
        for (int milliseconds = 500; ; milliseconds *= 3)
        {
            using CancellationTokenSource stop = new();
            using Screen screen = new(words.Contains("console") ? stop : null);
            if (words.Contains("console"))
                stop.CancelAfter(Eventually.Limit);
            using MemoryStream typed = new(Encoding.UTF8.GetBytes(input));
            string[] limited = [.. words, $"--command-timeout={milliseconds}ms", "--dial-timeout=30s"];
            int code = await Task.Run(() => CommandTree.Create(contexts: contexts).RunAsync(limited, new CommandConsole(typed, screen, screen), stop.Token));
            string text = Regex.Replace(screen.Text, @"\s+", " ");
            if (text.Contains(cause, StringComparison.Ordinal) || milliseconds > 10_000 || !Regex.IsMatch(text, "deadline exceeded|in time"))
                return (code, text);
        }
    }

    /// <summary>Both outputs. The console runs until it is interrupted, which happens at its warning.</summary>
    private sealed class Screen(CancellationTokenSource? atWarning) : MemoryStream
    {
        public string Text => Encoding.UTF8.GetString(ToArray());

        public override void Flush()
        {
            if (Text.Contains("warning: ", StringComparison.Ordinal))
                _ = atWarning?.CancelAsync();
        }
    }
}
