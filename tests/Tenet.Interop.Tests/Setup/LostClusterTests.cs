using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;
using Tenet.TestSupport.Stores;

namespace Tenet.Interop.Tests.Setup;

[Trait("Run", "Long")]
public sealed class LostClusterTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_idle_cluster_that_cannot_be_reached_keeps_its_archive_until_it_is_lost(bool isReleased)
    {
        await using Installed production = new("prod");
        await using Installed next = new("next");
        production.Programs = isReleased ? await ReleasedAsync() : Binaries.Built;
        string[] archive = ["--backup-url", production.Archive(), "--backup-key-file", production["pki/backup.keys"]];
        await ServeHiddenAsync(production, archive[1]);
        string[] restore = ["init", "--restore", "latest", .. archive];
        for (int attempt = 0; attempt < 2; attempt++)
            await next.RefusesAsync("To replace it, stop all its members first. For a drill", restore);
        await production.ControlAsync("put", "a", "2");
        await Eventually.TrueAsync("the archive is well", async _ => (await production.TryControlAsync("backup", "status")).ExitCode == 0);
        await production.Member!.StopAsync();

        // A command that is killed while it watches hides nothing from readers, and can be repeated.
        string timeline = Assert.Single(Directory.GetDirectories(production["archive"]));
        string last = Directory.GetFiles($"{timeline}/log").Max(StringComparer.Ordinal)!;
        RunningProgram killed = next.Start(restore);
        await Eventually.TrueAsync("the last object is set aside", () => File.Exists($"{last}.aside"));
        await killed.KillAsync();
        Assert.EndsWith("\n2\n", (await next.RunAsync("tenetutl", ["backup", "get", "a", .. archive])).Output);
        await next.ServeAsync(restore);
        Assert.Equal("2", await next.ControlAsync("--cacert", production["pki/ca.crt"], "get", "a", "--print-value-only"));
        Assert.Matches(@"Restored revision \d of 20\S+Z, without any later write\. The cluster goes on at revision \d{13}\.", next.Member!.Log);
        await next.Member.StopAsync();

        // The restore itself cannot be repeated, so the message must name another way to start.
        Assert.Contains("To start it again, run 'tenet --config-file' with that file", next.Member.Log);
        await using (RunningProgram again = RunningProgram.Start(Binaries.Built("tenet"), ["--config-file", next["tenet.yaml"]]))
        {
            await again.Ready.WaitAsync(Eventually.Limit);
            Assert.Equal("2", await next.ControlAsync("get", "a", "--print-value-only"));
            await again.StopAsync();
        }

        next.Programs = await ReleasedAsync();
        ToolResult verified = await next.RunAsync("tenetutl", ["backup", "verify", .. archive]);
        Assert.True(verified.ExitCode == 0 && File.Exists(last), $"{verified}");
    }

    [Fact]
    public async Task Only_one_of_two_commands_gets_a_directory()
    {
        using Scratch archive = new();
        await OnlyOneGetsAsync($"file://{archive.Path}");
    }

    /// <summary>Later releases must find this name.</summary>
    [Fact]
    public async Task A_reservation_holds_until_a_command_takes_the_archive()
    {
        await using Installed machine = new("n1");
        string url = machine.Archive();
        string stored = machine["archive/reserved.e3b0c44298fc1c14.912beb12aacfbd7f"];
        await File.WriteAllTextAsync(stored, "");
        await machine.RefusesAsync("add --take-archive", "init", "--backup-url", url);
        await machine.ServeAsync("init", "--backup-url", url, "--take-archive");
        Assert.False(File.Exists(stored));
    }

    [ObjectStoreFact]
    public async Task Only_one_of_two_commands_gets_a_bucket()
    {
        await using ObjectStore store = new();
        await store.StartAsync();
        await OnlyOneGetsAsync(store.Url);
    }

    [AzuriteFact]
    public async Task Only_one_of_two_commands_gets_a_container()
    {
        await using Azurite store = new();
        await store.StartAsync();
        await OnlyOneGetsAsync(store.Url, ("AZURE_STORAGE_KEY", Azurite.Key), ("SSL_CERT_FILE", store.Authority.File));
    }

    [Fact]
    public async Task An_earlier_moment_has_the_newest_CA_and_a_snapshot_says_that_it_has_not()
    {
        await using Installed lost = new("lost");
        await using Installed next = new("next");
        await lost.ServeAsync("init", "--backup-url", lost.Archive(), "--backup-interval", "1s");
        await lost.ControlAsync("put", "a", "1");
        await lost.ControlAsync("snapshot", "save", lost["saved.db"]);
        await lost.ControlAsync("put", "a", "2");
        string retired = File.ReadAllText(lost["pki/ca.crt"]);
        Assert.DoesNotContain("old CA", await lost.ControlAsync("ca", "rotate"));
        await lost.Member!.StopAsync();

        await next.ServeAsync("init", "--snapshot", lost["saved.db"], "--backup-key-file", lost["pki/backup.keys"]);
        Assert.Contains("Repeat each later 'tenetctl user revoke'", next.Member!.Log);
        Assert.Contains("no archive is configured", (await next.TryControlAsync("backup", "status")).Errors);
        await next.Member.StopAsync();
        Directory.Delete(next["data/member"], recursive: true);

        await next.ServeAsync("init", "--restore", "2", "--backup-url", lost.Archive());
        Assert.Equal("1", await next.ControlAsync("get", "a", "--print-value-only"));
        Assert.DoesNotContain(retired, File.ReadAllText(next["pki/ca.crt"]));
    }

    [Fact]
    public async Task A_restore_on_a_removed_machine_brings_back_no_revoked_files()
    {
        await using Installed lost = new("n1");
        await using Installed removed = new("n2");
        await removed.ServeAsync("join", await lost.ServeAsync("init", "--backup-url", lost.Archive(), "--backup-interval", "1s"));
        await lost.ControlAsync("user", "issue", "app", "--prefix", "a", "--output", lost["app"]);
        await lost.ControlAsync("user", "issue", "kept", "--prefix", "a", "--output", lost["kept"]);
        await lost.ControlAsync("put", "a", "1");
        File.Copy(removed["pki/root.crt"], lost["root.crt"]);
        File.Copy(removed["pki/root.key"], lost["root.key"]);
        string id = (await lost.ControlAsync("member", "list")).Split('\n').Single(static line => line.Contains(", n2,", StringComparison.Ordinal)).Split(',')[0];
        await Eventually.TrueAsync("n2 is removed", async _ => (await lost.TryControlAsync("member", "remove", id)).ExitCode == 0);
        await removed.Member!.EndsAsync();
        await lost.ControlAsync("user", "revoke", "app");
        await lost.Member!.StopAsync();

        Directory.Delete(removed["data/member"], recursive: true);

        // A second cluster in the archive makes its latest state ambiguous.
        string cluster = Path.GetFileName(Assert.Single(Directory.GetDirectories(lost["archive"])));
        Directory.CreateDirectory(lost["archive/1/proof"]);
        await File.WriteAllTextAsync(lost[$"archive/1/proof/{1:D20}-{1:D20}.r1.20260101T000000.000Z"], "");
        await removed.ServeAsync("init", "--restore", $"{cluster}-r2-untimed");
        Assert.Contains("The archive has several clusters", removed.Member.Log);
        Task<ToolResult> GetAsync(string files) => removed.TryControlAsync("--cert", lost[$"{files}.crt"], "--key", lost[$"{files}.key"], "--command-timeout", "3s", "get", "a");
        Assert.Equal("a\n1\n", (await GetAsync("kept/tls")).Output);
        Assert.Contains("revoked certificate", (await GetAsync("app/tls")).Errors);
        Assert.Contains("revoked certificate", (await GetAsync("root")).Errors);
    }

    [Fact]
    public async Task An_old_machine_does_not_bring_its_archive_into_a_cluster_from_a_snapshot()
    {
        await using Installed old = new("n1");
        await using Installed next = new("n2");
        await old.ServeAsync("init", "--backup-url", old.Archive());
        await old.ControlAsync("snapshot", "save", old["saved.db"]);
        await old.Member!.StopAsync();
        Directory.Delete(old["data/member"], recursive: true);
        string token = await next.ServeAsync("init", "--snapshot", old["saved.db"], "--backup-key-file", old["pki/backup.keys"]);

        // The first attempt is admitted with new keys, and then cannot write its configuration.
        DirectoryInfo obstacle = Directory.CreateDirectory(old["tenet.yaml.new.tmp"]);
        await old.RefusesAsync(obstacle.Name, "join", token);
        obstacle.Delete();
        await old.ServeAsync("join", token);
        Assert.Contains("no archive is configured", (await old.TryControlAsync("backup", "status")).Errors);
    }

    [Fact]
    public async Task The_plain_archive_of_a_released_cluster_goes_on_encrypted()
    {
        await using Installed machine = new("n1") { Programs = await ReleasedAsync() };
        await using Installed next = new("next");
        await machine.ServeAsync("init", "--backup-interval", "1s");
        await File.AppendAllTextAsync(machine["tenet.yaml"], $"backup-url: {machine.Archive()}\n");
        foreach (string key in (string[])["clear", "sealed"])
        {
            await machine.Member!.StopAsync();
            await machine.ServeAsync("init");
            await Eventually.TrueAsync("the archive is well", async _ => (await machine.TryControlAsync("backup", "status")).ExitCode == 0);
            await machine.ControlAsync("put", key, key);
            machine.Programs = Binaries.Built;
        }

        await machine.Member!.StopAsync();
        Assert.Contains("is encrypted", (await next.RunAsync("tenetutl", "backup", "get", "sealed", "--backup-url", machine.Archive())).Errors);
        await next.ServeAsync("init", "--restore", "latest", "--backup-url", machine.Archive(), "--backup-key-file", machine["pki/backup.keys"]);
        Assert.Equal("clear\nsealed", await next.ControlAsync("get", "", "--prefix", "--print-value-only"));
    }

    private static async Task<Func<string, ServerBinary>> ReleasedAsync()
    {
        ServerBinary member = await Host.ReleasedMemberAsync("9f33e778");
        return name => ServerBinary.Dotnet(name, member.Beside($"../{name}/{name}.dll"));
    }

    /// <summary>Nothing listens at its peer URL, as behind a firewall.</summary>
    private static async Task ServeHiddenAsync(Installed machine, string url)
    {
        await machine.ServeAsync("init", "--backup-url", url, "--backup-interval", "1s", "--listen-peer-urls", $"https://127.0.0.1:{Ports.Next()}");
        await machine.ControlAsync("put", "a", "1");
        await Eventually.TrueAsync("all is archived", async _ => (await machine.TryControlAsync("backup", "now")).ExitCode == 0);
    }

    private static async Task OnlyOneGetsAsync(string url, params (string Name, string Value)[] variables)
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed third = new("n3");
        foreach ((string name, string value) in variables)
            first.Variables[name] = second.Variables[name] = third.Variables[name] = value;
        (Installed founder, Installed late) = await RaceAsync(first, second, "init", "--backup-url", url);
        await ServeHiddenAsync(founder, url);
        string[] restore = ["init", "--restore", "latest", "--backup-url", url, "--backup-key-file", founder["pki/backup.keys"]];
        await third.RefusesAsync("still writes", restore);
        await founder.Member!.KillAsync();

        (Installed restored, late) = await RaceAsync(late, third, restore);
        await late.ServeAsync("join", await restored.ServeAsync(restore));
        Assert.Equal("1", await late.ControlAsync("get", "a", "--print-value-only"));
        await late.ControlAsync("backup", "status");
    }

    private static async Task<(Installed Winner, Installed Loser)> RaceAsync(Installed one, Installed other, params string[] command)
    {
        ToolResult[] results = await Task.WhenAll(one.SetUpAsync(command), other.SetUpAsync(command));
        Assert.Contains("another 'tenet init' has reserved the archive", Assert.Single(results, static result => result.ExitCode != 0).Errors);
        return results[0].ExitCode == 0 ? (one, other) : (other, one);
    }
}
