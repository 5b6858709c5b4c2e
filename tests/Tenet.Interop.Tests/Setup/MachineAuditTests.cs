using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Setup;

/// <summary>The promises of docs/operations/audit.md about machines and members.</summary>
[Trait("Run", "Long")]
public sealed class MachineAuditTests
{
    private const string Log = "audit.log";
    private const string Join = "tenet-join/1";
    private const string Renewal = "machine/renew";

    [Fact]
    public async Task Joins_renewals_and_their_refusals_have_lines_without_a_secret()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        string token = await first.ServeAsync("init", "--audit-log", first[Log]);
        (string id, string secret, string wrong) = (token.Split('.')[1], token.Split('.')[2], new string('7', 32));
        await second.RefusesAsync("the token is wrong", "join", token.Replace(secret, wrong, StringComparison.Ordinal));
        await second.ServeAsync("join", token, "--audit-log", second[Log]);

        string url = $"https://127.0.0.1:{second.Port + 1}";
        foreach (string outcome in (string[])["denied", "ok"])
            Assert.StartsWith($"n2 {url} {id} admin 127.0.0.1:", await FieldsAsync(first, Join, outcome, "target_name peer_url token_id class address"));
        Assert.Equal($"{url} learner", await FieldsAsync(first, "member/add", "ok", "peer_url detail"));
        string member = await FieldsAsync(first, "member/promote", "ok", "target_member");
        Assert.DoesNotMatch($"{secret}|{wrong}", await File.ReadAllTextAsync(first[Log]));

        // This renewal comes before the member starts, and still lies between the marks of one run.
        await second.Member!.StopAsync();
        File.Delete(second[Log]);
        File.Delete(second["pki/peer.crt"]);
        await using (RunningProgram restarted = Restart(second))
        {
            await restarted.ServesAsync();
            await Eventually.TrueAsync("it is removed", async _ => (await first.TryControlAsync("member", "remove", member)).ExitCode == 0);
            await restarted.EndsAsync();
        }

        Assert.Equal($"n2 {url}", await FieldsAsync(second, Renewal, "ok", "target_name peer_url"));
        string[] kinds = [.. LinesOf(second).Select(static line => $"{line["event"] ?? line["method"]}")];
        Assert.Equal(("start", Renewal, "stop"), (kinds[0], kinds[1], kinds[^1]));
    }

    [Fact]
    public async Task A_machine_that_was_removed_while_it_was_off_leaves_a_denial()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await second.ServeAsync("join", await first.ServeAsync("init", "--audit-log", first[Log]), "--standby", "--audit-log", second[Log]);
        await first.ListsAsync("standbys", second);
        await second.Member!.StopAsync();
        await first.ControlAsync("member", "remove", await FieldsAsync(first, "member/add", "ok", "target_member"));

        await using RunningProgram returned = Restart(second);
        Assert.StartsWith("127.0.0.1:", await FieldsAsync(first, Renewal, "denied", "address"));
    }

    [Fact]
    public async Task A_move_and_a_renewal_that_fails_have_lines()
    {
        await using Installed machine = new("n1");
        await machine.ServeAsync("init", "--audit-log", machine[Log]);
        await machine.Member!.StopAsync();
        (int former, machine.Port) = (machine.Port, Ports.NextThree());
        await machine.ServeAsync("init");
        Assert.Equal($"https://127.0.0.1:{machine.Port + 1} from https://127.0.0.1:{former + 1}", await FieldsAsync(machine, "machine/move", "ok", "peer_url detail"));

        Directory.CreateDirectory(machine["pki/root.key.next.tmp"]);
        await machine.ControlAsync("user", "revoke", "root");
        Assert.Contains("root.key.next", await FieldsAsync(machine, Renewal, "failed", "error"));
    }

    [Fact]
    public async Task A_log_that_cannot_be_written_lets_no_key_out()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        string token = await first.ServeAsync("init", "--audit-log", first[Log]);
        File.Delete(first[Log]);
        Directory.CreateDirectory(first[Log]);

        await second.RefusesAsync("cannot write its audit log", "join", token, "--audit-log", second[Log], "--timeout", "1s");

        Directory.Delete(first[Log]);
        await second.ServeAsync("join", token, "--audit-log", second[Log]);
        foreach (string outcome in (string[])["failed", "pending", "ok"])
            Assert.Equal("n2", await FieldsAsync(first, Join, outcome, "target_name"));
    }

    private static RunningProgram Restart(Installed machine) => RunningProgram.Start(Binaries.Built("tenet"), ["--config-file", machine["tenet.yaml"]]);

    private static IEnumerable<JsonNode> LinesOf(Installed machine) => File.ReadAllText(machine[Log]).Split('\n')[..^1].Select(static line => JsonNode.Parse(line)!);

    private static async Task<string> FieldsAsync(Installed machine, string method, string outcome, string names)
    {
        JsonNode found = await Eventually.GetAsync($"{method} has a line with {outcome}", complaint =>
        {
            complaint.Text = File.ReadAllText(machine[Log]);
            return Task.FromResult(LinesOf(machine).FirstOrDefault(line => $"{line["method"]}" == method && $"{line["outcome"]}" == outcome));
        });
        return string.Join(' ', names.Split(' ').Select(name => found[name]));
    }
}
