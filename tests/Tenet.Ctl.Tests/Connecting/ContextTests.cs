using System.Text;
using System.Text.Json.Nodes;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Tests.Undoing;

namespace Tenet.Ctl.Tests.Connecting;

public sealed class ContextTests : IDisposable
{
    private readonly TemporaryDirectory _home = new();
    private readonly Dictionary<string, string> _variables = [];

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task Commands_go_to_the_current_context_unless_a_flag_names_another()
    {
        await using TlsMember prod = await TlsMember.StartAsync();
        await using Stage staging = await Stage.StartAsync();
        Assert.Equal("local\n", (await RunAsync("context current")).Out);
        Assert.Equal("", (await RunAsync($"context add prod {prod.Files.Path}")).Says(0, "tenetctl context use prod").Error);
        (await RunAsync($"context add staging --endpoints={staging.Endpoint}")).Says(0);
        (await RunAsync("context use prod")).Says(0, "Switched to context prod");

        (await RunAsync("put site prod")).Says(0);
        (await RunAsync("--context staging put site staging")).Says(0);

        Assert.Equal("prod\n", (await RunAsync("context current")).Out);
        Assert.Equal(["site=staging"], await staging.KeysAsync());
        foreach (string flag in (string[])["--context=prod", $"--context={prod.ConnectionFile}", $"--endpoints={prod.Url["https://".Length..]}"])
            Assert.Equal("site\nprod\n", (await RunAsync($"{flag} get site")).Says(0).Out);
        Assert.Matches($@"^CURRENT +NAME +ENDPOINTS +FILE\n\* +prod +{prod.Url} +{prod.Files.Path}\n +staging +{staging.Endpoint} .*\n +local .*\n$", (await RunAsync("context list")).Out);
        JsonArray listed = JsonNode.Parse((await RunAsync("context list -w json")).Out)!.AsArray();
        Assert.Equal(["prod"], listed.Where(static one => (bool)one!["current"]!).Select(static one => (string)one!["name"]!));
        (await RunAsync("context list -w table")).Says(0, "│ staging │");
    }

    [Fact]
    public async Task Flags_win_and_no_other_endpoint_gets_the_certificate()
    {
        await using TlsMember prod = await TlsMember.StartAsync();
        await using Stage plain = await Stage.StartAsync();
        (await RunAsync($"context add prod {prod.ConnectionFile}")).Says(0);
        (await RunAsync("context use prod")).Says(0);

        // Without a scheme, the context's CA would turn TLS on.
        Assert.Equal(new ToolRun(0, "OK\n", ""), await RunAsync($"--endpoints={plain.Endpoint["http://".Length..]} put a b"));
        (await RunAsync($"--context=prod --endpoints={plain.Endpoint} put a b")).Says(128, $"{plain.Endpoint} (--endpoints) is not one of the endpoints of the context prod");
        (await RunAsync($"--cert={prod.Client.CertFile} get a")).Says(128, "KeyFile and CertFile must both be present");

        // The context now has another endpoint, and the member would still accept its certificate.
        string other = $"https://127.0.0.1:{Ports.Next()}";
        await File.WriteAllTextAsync(prod.ConnectionFile, (await File.ReadAllTextAsync(prod.ConnectionFile)).Replace(prod.Url, other, StringComparison.Ordinal));
        foreach (string endpoints in (string[])[prod.Url, $"{other},{prod.Url}"])
            (await RunAsync($"--endpoints={endpoints} --cacert={prod.Authority.File} status")).Says(2, "it wants a client certificate");
        (await RunAsync("status")).Says(2, $"cannot connect to {other} (context prod): connection refused");
    }

    [Fact]
    public async Task A_typed_context_wins_over_variables_which_win_over_a_stored_one_and_either_is_said_first()
    {
        await using TlsMember prod = await TlsMember.StartAsync();
        await using Stage staging = await Stage.StartAsync();
        (await RunAsync($"context add staging --endpoints={staging.Endpoint}")).Says(0);
        (await RunAsync("context use staging")).Says(0);
        (_variables["ETCDCTL_ENDPOINTS"], _variables["ETCDCTL_CACERT"]) = (prod.Url, prod.Authority.File);
        (_variables["ETCDCTL_CERT"], _variables["ETCDCTL_KEY"]) = (prod.Client.CertFile, prod.Client.KeyFile);

        (await RunAsync("put site prod")).Says(0, "the context staging is not used", "ETCDCTL_ENDPOINTS");
        (await RunAsync($"--context staging --endpoints={staging.Endpoint} put site staging")).Says(0);
        Assert.Equal("site\nprod\n", (await RunAsync("get site")).Out);
        Assert.Contains("Context       staging", (await RunAsync("--context staging status")).Out, StringComparison.Ordinal);

        // The warning is on the terminal while the request is still on its way.
        await staging.RelayAsync();
        await File.WriteAllTextAsync(_home["relay.json"], $$"""{"version": 1, "endpoints": ["{{staging.Endpoint}}"]}""");
        using MemoryStream error = new();
        string seen = "";
        staging.BeforeRange = _ => Task.FromResult(seen = Encoding.UTF8.GetString(error.ToArray()));
        await CommandTree.Create(variables: _variables).RunAsync(["--context", _home["relay.json"], "get", "site"], new CommandConsole(Stream.Null, Stream.Null, error));
        Assert.Equal($"warning: --context {_home["relay.json"]} is used, and not ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY\n", seen);
        Assert.Equal(["site=staging"], await staging.KeysAsync());
    }

    [Theory]
    [InlineData("", "CERT=/me.crt KEY=/me.key", null)]
    [InlineData("", "ENDPOINTS=https://b.test:1", null)]
    [InlineData("", "ENDPOINTS=https://other.test:1 CACERT=/other.crt", null)]
    [InlineData("", "ENDPOINTS=https://a.test:1", "https://b.test:1")]
    [InlineData("", "ENDPOINTS=https://a.test:1", "https://new.test:1")]
    [InlineData("", "CONTEXT=local CACERT=/other.crt", null)]
    [InlineData("--context=prod", "ENDPOINTS=https://other.test:1 CACERT=/other.crt", null)]
    [InlineData("--context=prod", "ENDPOINTS=https://other.test:1 CACERT=/other.crt", "https://b.test:1")]
    [InlineData("--context=prod", "ENDPOINTS=https://other.test:1 CERT=/other.crt", "https://new.test:1")]
    [InlineData("--context=local --endpoints=c.test:1", "ENDPOINTS=https://other.test:1", null)]
    public void A_printed_command_reaches_the_same_place_with_the_same_files_in_the_same_shell(string typed, string variables, string? member)
    {
        ContextStore store = new(_home.Path);
        File.WriteAllText(store.PathOf("prod"), """{"version": 1, "endpoints": ["https://a.test:1", "https://b.test:1"], "cacert": "/ca.crt"}""");
        store.Use("prod");
        foreach (string[] pair in variables.Split(' ').Select(static one => one.Split('=')))
            _variables[$"ETCDCTL_{pair[0]}"] = pair[1];
        GlobalFlags first = Read(typed);

        string[] printed = new AdvisedCommands(first, member).Of("").Split("tenetctl ");
        if (printed[0].Trim().Split('=') is [var name, var value])
            _variables[name] = value;
        GlobalFlags second = Read(printed[1]);

        Assert.Equal(member is null ? first.NamedEndpoints : [member], second.NamedEndpoints);
        Assert.Equal((first.CaCert.Value, first.Cert.Value, first.Key.Value), (second.CaCert.Value, second.Cert.Value, second.Key.Value));

        GlobalFlags Read(string line)
        {
            GlobalFlags flags = new(new FlagSet(), static () => throw new InvalidOperationException(), store) { Variables = _variables };
            flags.All.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            flags.ReadVariables(new WarningLog(new OutputWriter(Stream.Null)), []);
            ContextChoice.Complete(flags, new OutputWriter(Stream.Null));
            return flags;
        }
    }

    [Theory]
    [InlineData("get --context ", "staging\nlocal\n:0\n")]
    [InlineData("--context=s", "--context=staging\n:0\n")]
    [InlineData("context use ", "staging\nlocal\n:4\n")]
    [InlineData("context remove ", "staging\n:4\n")]
    [InlineData("--context staging member remove ", "first\n:4\n")]
    [InlineData("move-leader --context staging f", "first\n:4\n")]
    [InlineData("--context staging member remove first ", ":4\n")]
    [InlineData("--context none member promote ", ":4\n")]
    public async Task Completion_offers_contexts_and_the_members_of_the_typed_one(string line, string offers)
    {
        await using Stage staging = await Stage.StartAsync(static member => member with { Name = "first" });
        (await RunAsync($"context add staging --endpoints={staging.Endpoint}")).Says(0);

        // A completion gives up after two seconds, which a busy machine may need.
        await Eventually.TrueAsync($"it offers {offers}", async complaint =>
        {
            using MemoryStream output = new();
            await CommandTree.Create(contexts: new(_home["contexts"])).RunAsync(["__completeNoDesc", .. line.Split(' ')], new CommandConsole(Stream.Null, output, output));
            return Encoding.UTF8.GetString(output.ToArray()) is var text && (text == offers || complaint.Note(text));
        });
    }

    [Fact]
    public async Task A_confirmation_names_the_context_and_the_printed_undo_stays_with_it()
    {
        await using TlsMember prod = await TlsMember.StartAsync();
        await using Stage staging = await Stage.StartAsync();
        await File.WriteAllTextAsync(_home["a.env"], "A=1\n");
        (await RunAsync($"context add prod {prod.ConnectionFile}")).Says(0);
        (await RunAsync($"context add staging --endpoints={staging.Endpoint}")).Says(0);
        (await RunAsync("context use prod")).Says(0);
        await staging.PutAsync("/app/A", "kept");

        ToolRun import = (await RunAsync($"import {_home["a.env"]} --prefix /app/", answer: "y\n")).Says(0, " (context prod)? [y/N]");
        Assert.Equal(["--context=prod", "rollback"], import.Undo[..2]);
        (await RunAsync("context use staging")).Says(0);
        (await RunAsync(string.Join(' ', import.Undo), answer: "y\n")).Says(0, " (context prod)? [y/N]");

        Assert.Equal("", (await RunAsync("--context=prod get /app/A")).Says(0).Out);
        Assert.Equal(["/app/A=kept"], await staging.KeysAsync());
    }

    [Theory]
    [InlineData("", null, "--context=prod")]
    [InlineData("--endpoints=a.test:1 --user=ann:hidden", null, "--context=prod --endpoints=a.test:1 --user=ann")]
    [InlineData("--endpoints=http://ann:hidden@b.test:1", null, "--endpoints=http://b.test:1")]
    [InlineData("--context=local", null, "--context=local")]
    [InlineData("", "https://a.test:1", "--context=prod")]
    [InlineData("", "https://new.test:1", "--cacert=/ca.crt")]
    public void A_printed_command_has_the_context_and_what_was_typed(string typed, string? member, string expected)
    {
        ContextStore store = new(_home.Path);
        File.WriteAllText(store.PathOf("prod"), """{"version": 1, "endpoints": ["https://a.test:1"], "cacert": "/ca.crt"}""");
        store.Use("prod");
        GlobalFlags flags = new(new FlagSet(), static () => throw new InvalidOperationException(), store);
        foreach (string[] pair in typed.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static flag => flag[2..].Split('=')))
            flags.All.All.Single(flag => flag.Name == pair[0]).Set(pair[1]);
        ContextChoice.Complete(flags, new OutputWriter(Stream.Null));

        Assert.Equal(expected, string.Join(' ', PrintedConnection.Flags(flags, member)));
        if (member is null)
            Assert.Equal($"Then run `tenetctl {expected} alarm disarm`.", PrintedConnection.InAdvice(flags, "Then run `tenetctl alarm disarm`."));
    }

    [Fact]
    public async Task A_context_that_is_gone_or_broken_stops_commands_but_not_those_with_their_own_endpoints()
    {
        await using Stage stage = await Stage.StartAsync();
        await File.WriteAllTextAsync(_home["prod.json"], $$"""{"version": 1, "endpoints": ["{{stage.Endpoint}}"]}""");
        (await RunAsync($"context add prod {_home["prod.json"]}")).Says(0);
        (await RunAsync("context use prod")).Says(0);

        await File.WriteAllTextAsync(_home["prod.json"], "{\n\"version\": 7}");
        (await RunAsync("get a")).Says(128, $"the context prod cannot be used: {_home["prod.json"]}, line 2: the file has version 7");
        (await RunAsync("context list")).Says(0, "line 2: the file has version 7");
        (await RunAsync($"--endpoints={stage.Endpoint} get a")).Says(0);

        (await RunAsync("context remove prod")).Says(0, "this was the current context");
        Assert.True(File.Exists(_home["prod.json"]));
        (await RunAsync("get a")).Says(128, "there is no context \"prod\"; there are local");
        (await RunAsync($"--endpoints={stage.Endpoint} get a")).Says(0);
        (await RunAsync("context use local")).Says(0);
    }

    [Fact]
    public async Task A_key_that_does_not_fit_its_certificate_is_named()
    {
        await using TlsMember prod = await TlsMember.StartAsync();
        (await RunAsync($"context add prod {prod.ConnectionFile}")).Says(0);

        File.Copy(prod.Files["member-key.pem"], prod.Client.KeyFile, overwrite: true);

        foreach (string line in (string[])["--context=prod get a", $"context add again {prod.ConnectionFile}"])
            (await RunAsync(line)).Says(128, $"{prod.Client.CertFile} and {prod.Client.KeyFile}: tls: private key does not match public key");
        (await RunAsync($"--endpoints={prod.Url} --cert={prod.Client.CertFile} --key={prod.Client.KeyFile} get a")).Says(128, "Error: tls: private key does not match public key");
    }

    [Theory]
    [InlineData("context add ../a --endpoints=a.test:1", "cannot name a context")]
    [InlineData("context add local --endpoints=a.test:1", "cannot name a context")]
    [InlineData("context add a", "give a connection file or --endpoints")]
    [InlineData("context add a --endpoints=ftp://a.test", "--endpoints must be client URLs")]
    [InlineData("context add a --endpoints=a.test:1 --user=ann:secret", "--user is no part of a context")]
    [InlineData("context add a --endpoints=a.test:1 --cacert=missing.crt", "open missing.crt: no such file")]
    [InlineData("context add a missing.json", "open missing.json: no such file")]
    [InlineData("context add a missing.json --endpoints=a.test:1", "Give the file or the flags")]
    [InlineData("context add prod --endpoints=a.test:1", "first run `tenetctl context remove prod`")]
    [InlineData("context use prd", "there is no context \"prd\"; there are prod, local")]
    [InlineData("context remove ../contexts/prod", "there is no context")]
    [InlineData("context remove local", "cannot be removed")]
    [InlineData("--context=prd get a", "there is no context \"prd\"")]
    [InlineData("--context= get a", "empty string is passed to --context")]
    public async Task A_mistake_changes_nothing(string line, string expected)
    {
        string add = $"context add prod --endpoints=127.0.0.1:{Ports.Next()}";
        (await RunAsync(add)).Says(0, "warning: cannot connect to");
        string before = (await RunAsync("context list")).Out;

        (await RunAsync(line)).Says(128, expected);

        (await RunAsync(add)).Says(0);
        Assert.Equal(before, (await RunAsync("context list")).Out);
    }

    private async Task<ToolRun> RunAsync(string line, string? answer = null)
    {
        using MemoryStream input = new(Encoding.UTF8.GetBytes(answer ?? ""));
        using MemoryStream output = new();
        using MemoryStream error = new();
        string[] words = ["--command-timeout=30s", "--dial-timeout=30s", .. line.Split(' ')];
        int code = await CommandTree.Create(contexts: new(_home["contexts"]), variables: _variables).RunAsync(words, new CommandConsole(input, output, error) { InputIsTerminal = answer is not null });
        return new(code, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }
}
