namespace Tenet.Interop.Tests.Setup;

[Trait("Run", "Long")]
public sealed class NewFlagsTests
{
    [Theory]
    [InlineData("log-outputs: stdout # größer 🙂\n", "log-outputs: \"stderr\" # größer 🙂\n")]
    [InlineData("# 🙂\n'log-outputs': [stdout] # mine\r\n", "# 🙂\n'log-outputs': \"stderr\" # mine\r\n")]
    [InlineData("log-outputs:\n  - stdout\n\n# mine\nmax-wals: 7\n", "log-outputs: \"stderr\"\n\n# mine\nmax-wals: 7\n")]
    [InlineData("log-outputs: >-\n  stdout\nmax-wals: 7\n", "log-outputs: \"stderr\"\nmax-wals: 7\n")]
    [InlineData("log-outputs: stdout\nlog-outputs: # none\n", "log-outputs: stdout\nlog-outputs: \"stderr\" # none\n")]
    [InlineData("# no end", "# no end\nlog-outputs: \"stderr\"\n")]
    [InlineData("log-outputs: &out stdout\naudit-log: *out\n", null)]
    public async Task Only_the_value_changes_in_a_file_that_a_person_has_edited(string own, string? expected)
    {
        await using Installed machine = new("n1");
        await machine.SetUpAsync("init");
        string written = File.ReadAllText(machine["tenet.yaml"]);
        await File.AppendAllTextAsync(machine["tenet.yaml"], own);
        ToolResult result = await machine.SetUpAsync("init", "--log-outputs", "stderr");
        Assert.Contains(expected is null ? "cannot change only log-outputs" : "Changed log-outputs", result.Output + result.Errors);
        Assert.Equal(written + (expected ?? own), File.ReadAllText(machine["tenet.yaml"]));
    }

    [Fact]
    public async Task What_cannot_work_is_refused_and_the_rest_is_applied()
    {
        await using Installed machine = new("n1");
        await using Installed other = new("other");
        await other.ServeAsync("init", "--backup-url", other.Archive(), "--backup-interval", "1s");
        await machine.ServeAsync("init");
        await machine.ControlAsync("put", "a", "1");
        string written = File.ReadAllText(machine["tenet.yaml"]);
        await machine.RefusesAsync("the member still runs", "init", "--max-txn-ops", "77");
        await machine.Member!.StopAsync();
        await machine.RefusesAsync("needs --audit-log", "init", "--audit-log-strict");
        await machine.RefusesAsync("could not write there", "init", "--audit-log", machine["pki"]);
        await machine.RefusesAsync("address already in use", "init", "--port", $"{other.Port}");
        await machine.RefusesAsync("in two steps", "init", "--host", "127.0.0.2", "--name", "n2");
        await machine.RefusesAsync("has no TLS", "init", "--advertise-client-urls", "http://127.0.0.1:1");
        await machine.RefusesAsync("cannot use the archive", "init", "--backup-url", $"file://{machine["unmounted"]}");
        await machine.RefusesAsync("has the history of another cluster", "init", "--backup-url", $"file://{other["archive"]}");
        await machine.RefusesAsync($"move {machine["data/member"]} to {machine["disk/member"]}", "init", "--data-dir", machine["disk"]);
        await machine.RefusesAsync($"move {machine["data/member/wal"]} to {machine["wal"]}", "init", "--wal-dir", machine["wal"]);
        Assert.Equal(written, File.ReadAllText(machine["tenet.yaml"]));

        Directory.Move(machine["data/member/wal"], machine["wal"]);
        Directory.Move(machine["data"], machine["disk"]);
        await other.Member!.StopAsync();
        string[] command = ["init", "--data-dir", machine["disk"], "--wal-dir", machine["wal"], "--audit-log", machine["logs/audit"], "--host", "127.0.0.2", "--port", $"{other.Port}"];
        await machine.ServeAsync(command);
        Assert.Contains($"serves at https://127.0.0.2:{other.Port}", machine.Member.Log);
        Assert.Equal("1", await machine.ControlAsync("del", "a"));
        await Eventually.TrueAsync("the deletion is recorded", () => File.ReadAllText(machine["logs/audit"]).Contains("Delete", StringComparison.Ordinal));
        Assert.StartsWith("n1 is set up", (await machine.SetUpAsync(command)).Output);
    }

    [Fact]
    public async Task An_address_can_be_corrected_before_the_first_start()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await first.SetUpAsync("init", "--host", "127.0.0.2", "--backup-url", first.Archive());
        string token = await first.ServeAsync("init");
        await second.SetUpAsync("join", token, "--host", "127.0.0.2");
        await second.RefusesAsync("give these flags to 'tenet join'", "init");
        await second.ServeAsync("join", token);
        Assert.DoesNotContain("127.0.0.2", await second.ControlAsync("member", "list"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_that_is_added_later_is_encrypted(bool byFlag)
    {
        await using Installed machine = new("n1");
        string url = machine.Archive();
        await machine.ServeAsync("init", "--backup-interval", "1s");
        await machine.Member!.StopAsync();
        await File.AppendAllTextAsync(machine["tenet.yaml"], byFlag ? "" : $"backup-url: {url}\n");
        await machine.ServeAsync(byFlag ? ["init", "--backup-url", url] : ["init"]);
        await machine.ControlAsync("put", "secret", "swordfish");
        await machine.Member.StopAsync();
        string[] get = ["backup", "get", "secret", "--backup-url", url];
        Assert.Contains("is encrypted", (await machine.RunAsync("tenetutl", get)).Errors);
        Assert.Contains("swordfish", (await machine.RunAsync("tenetutl", [.. get, "--backup-key-file", machine["pki/backup.keys"]])).Output);

        await machine.ServeAsync("init", "--backup-url", "");
        Assert.Contains("For a continuous backup", machine.Member.Log);
    }
}
