using System.Text;
using Tenet.Interop.Tests.Findings;

namespace Tenet.Interop.Tests.Setup;

[Trait("Run", "Long")]
public sealed class CopyTests
{
    [Fact]
    public async Task Drills_beside_production_have_its_data_and_nothing_else()
    {
        await using Installed production = new("prod");
        await using Installed drill = new("drill");
        string url = production.Archive();
        await production.ServeAsync(
            "init", "--backup-url", url, "--max-txn-ops", "77", "--pki-extra-names", "db.example.com", "--cluster-name", "live", "--audit-log", production["audit"], "--audit-log-strict");
        await production.ControlAsync("user", "issue", "app", "--prefix", "/app/", "--output", production["app"]);
        await production.ControlAsync("quota", "set", "/app/", "--keys", "1");
        await production.ControlAsync("put", "/app/a", "1");
        await production.ControlAsync("snapshot", "save", production["saved.db"]);
        await production.ControlAsync("backup", "now");
        string[] archived = Directory.GetFileSystemEntries(production["archive"]);
        string[] fromSnapshot = ["--snapshot", production["saved.db"]];
        await drill.RefusesAsync("--copy needs", "init", "--copy");
        await drill.RefusesAsync("add --copy", ["init", .. fromSnapshot, "--backup-key-file", production["pki/backup.keys"]]);
        await drill.RefusesAsync("needs an empty archive", ["init", "--copy", .. fromSnapshot, "--backup-url", url]);

        foreach (string[] source in (string[][])[fromSnapshot, ["--restore", "latest", "--backup-url", url, "--backup-key-file", production["pki/backup.keys"]]])
        {
            await drill.ServeAsync(["init", "--copy", .. source]);
            Assert.Contains("left out: audit-log, audit-log-strict, backup-url, cluster-name, pki-extra-names.", drill.Member!.Log);
            await IsOnlyACopyAsync(drill, production);
            await drill.Member.StopAsync();
            await drill.RefusesAsync("tenet reset", ["init", "--copy", .. source]);
            await drill.RefusesAsync("another cluster", "init", "--backup-url", url);
            Directory.Delete(drill["data/member"], recursive: true);
        }

        Assert.Equal(archived, Directory.GetFileSystemEntries(production["archive"]));
        await production.ControlAsync("backup", "status");
    }

    [Fact]
    public async Task A_copy_that_is_killed_can_be_repeated_on_a_machine_that_was_production()
    {
        await using Installed machine = new("n1");
        await using Installed second = new("n2");
        await machine.ServeAsync("init", "--backup-url", machine.Archive());
        await machine.ControlAsync("put", "a", "1");
        await machine.ControlAsync("snapshot", "save", machine["saved.db"]);
        await machine.Member!.StopAsync();
        string key = File.ReadAllText(machine["pki/backup.keys"]);
        Directory.Delete(machine["data/member"], recursive: true);

        string[] command = ["init", "--copy", "--snapshot", machine["saved.db"]];
        foreach (string file in (string[])["tenet.yaml.before-copy", "data/member.founding", "pki/record", "data/member/wal"])
            await machine.KillAtAsync(file, [.. command, "--no-start"]);
        await second.ServeAsync("join", await machine.ServeAsync(command));
        Assert.Equal("1", await second.ControlAsync("get", "a", "--print-value-only"));
        Assert.Contains("no archive is configured", (await second.TryControlAsync("backup", "status")).Errors);
        Assert.Contains(key, Directory.GetFiles(machine["pki"], "backup.keys.1*").Select(File.ReadAllText));
    }

    [HurriedFact]
    public async Task A_copy_rescues_a_cluster_whose_clock_was_a_month_ahead()
    {
        await using Installed ahead = new("ahead");
        await using Installed rescue = new("rescue");
        (ahead.Variables["LD_PRELOAD"], ahead.Variables["FAKETIME"], ahead.Variables["FAKETIME_FORCE_MONOTONIC_FIX"]) = (HurriedMember.Library!, "+30d", "0");
        ahead.Variables["FAKETIME_DONT_FAKE_MONOTONIC"] = ahead.Variables["FAKETIME_DISABLE_SHM"] = ahead.Variables["NO_FAKE_STAT"] = "1";
        await ahead.ServeAsync("init", "--backup-url", ahead.Archive());
        await ahead.ControlAsync("put", "a", "1");
        await ahead.Member!.StopAsync();

        string[] command = ["init", "--restore", "latest", "--backup-url", ahead.Archive(), "--backup-key-file", ahead["pki/backup.keys"]];
        await rescue.RefusesAsync("add --copy", [.. command, "--assume-stopped"]);
        await rescue.ServeAsync([.. command, "--copy"]);
        Assert.Equal("1", await rescue.ControlAsync("get", "a", "--print-value-only"));
    }

    private static async Task IsOnlyACopyAsync(Installed drill, Installed production)
    {
        Assert.Equal("1", await drill.ControlAsync("get", "/app/a", "--print-value-only"));
        Assert.Contains("app", await drill.ControlAsync("user", "list"));
        Assert.Contains("/app/", await drill.ControlAsync("quota", "list"));
        Assert.Contains("max-txn-ops: 77", File.ReadAllText(drill["tenet.yaml"]));
        foreach ((Installed at, Installed of) in new[] { (drill, production), (production, drill) })
            Assert.NotEqual(0, (await at.TryControlAsync("--cert", of["pki/root.crt"], "--key", of["pki/root.key"], "--command-timeout", "2s", "put", "b", "1")).ExitCode);

        await drill.ControlAsync("snapshot", "save", drill["own.db"]);
        string kept = string.Concat(Directory.GetFiles(drill["pki"]).Except([drill["pki/lock"]]).Append(drill["own.db"]).Append(drill["tenet.yaml"]).Select(static file => File.ReadAllText(file, Encoding.Latin1)));
        foreach (string trace in (string[])[File.ReadAllText(production["pki/backup.keys"]), File.ReadAllText(production["pki/ca.crt"]), production["archive"], "db.example.com"])
            Assert.False(kept.Contains(trace.Trim(), StringComparison.Ordinal), trace);
    }
}
