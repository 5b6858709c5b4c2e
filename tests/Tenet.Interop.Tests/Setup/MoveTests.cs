namespace Tenet.Interop.Tests.Setup;

/// <summary>docs/operations/machines.md. A port takes the place of an address.</summary>
[Trait("Run", "Long")]
public sealed class MoveTests
{
    [Fact]
    public async Task All_machines_get_new_addresses_and_then_swap_them()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed third = new("n3");
        Installed[] all = [first, second, third];
        string token = await first.ServeAsync("init");
        await Task.WhenAll(second.ServeAsync("join", token), third.ServeAsync("join", token));
        await first.ControlAsync("put", "a", "1");
        await MoveAsync([Ports.NextThree(), Ports.NextThree(), Ports.NextThree()]);
        await MoveAsync([second.Port, third.Port, first.Port]);

        await using Installed fourth = new("n4");
        await fourth.ServeAsync("join", await third.ControlAsync("token", "create"));
        Assert.Equal("1", await fourth.ControlAsync("get", "a", "--print-value-only"));

        async Task MoveAsync(int[] ports)
        {
            await Task.WhenAll(all.Select(static machine => machine.Member!.KillAsync()));
            (first.Port, second.Port, third.Port) = (ports[0], ports[1], ports[2]);
            await Task.WhenAll(all.Select(machine => machine == first ? machine.ServeAsync("init") : machine.ServeAsync("init", "--peer", $"127.0.0.1:{first.Port + 1}")));
            foreach ((int index, Installed machine) in all.Index())
                await ShowsAsync(first, $"n{index + 1}, https://127.0.0.1:{machine.Port + 1}, https://127.0.0.1:{machine.Port},", "member", "list");
        }
    }

    [Fact]
    public async Task Voters_that_have_all_moved_find_each_other_through_the_standby()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed standby = new("far");
        string token = await first.ServeAsync("init");
        await second.ServeAsync("join", token);
        await standby.ServeAsync("join", token, "--standby");
        await Task.WhenAll(first.ListsAsync("standbys", standby), second.ListsAsync("standbys", standby));
        foreach (Installed machine in (Installed[])[first, second, standby])
        {
            await machine.Member!.KillAsync();
            machine.Port = Ports.NextThree();
        }

        string[] command = ["init", "--peer", $"127.0.0.1:{standby.Port + 1}"];
        await Task.WhenAll(standby.ServeAsync("init"), first.ServeAsync(command), second.ServeAsync(command));
        await ShowsAsync(standby, $"n2, https://127.0.0.1:{second.Port + 1}", "member", "list");
    }

    [Fact]
    public async Task The_command_that_member_replace_prints_completes_it()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed third = new(null);
        string token = await first.ServeAsync("init");
        await second.ServeAsync("join", token);
        await using RunningProgram replacing = first.StartControl("member", "replace", "n2", $"--peer-urls=https://127.0.0.1:{third.Port + 1}");
        string printed = $"tenet join TOKEN --name n3 --host 127.0.0.1 --port {third.Port}";
        await Eventually.TrueAsync(printed, complaint => Task.FromResult(replacing.Log.Contains(printed, StringComparison.Ordinal) || complaint.Note(replacing.Log)));

        await third.ServeAsync(["join", await first.ControlAsync("token", "create"), .. printed.Split(' ')[3..]]);
        Assert.True(await replacing.EndsAsync() == 0, replacing.Log);
        await ShowsAsync(third, "members: n1, n3", "ca", "status");
        await Credential.RootOf(second).IsRevokedAsync(first, third);
    }

    [Fact]
    public async Task Of_two_machines_with_one_key_only_one_is_the_member()
    {
        await using Installed original = new("n1");
        await using Installed clone = new("n1");
        await original.ServeAsync("init");
        await Eventually.TrueAsync("it has served", () => File.Exists(original["data/member/served"]));
        await original.Member!.StopAsync();
        Assert.Equal(0, (await Tool.RunAsync("cp", ["-a", original["."], clone["."]])).ExitCode);
        File.WriteAllText(clone["tenet.yaml"], File.ReadAllText(clone["tenet.yaml"]).Replace(Path.GetDirectoryName(original["pki"])!, Path.GetDirectoryName(clone["pki"]), StringComparison.Ordinal));
        Assert.Equal(0, (await clone.SetUpAsync("init")).ExitCode);
        await original.ServeAsync("init");

        await IsKeptOutAsync(clone.Start("init"), original);
        await ShowsAsync(original, "A clone of n1 was started at 127.0.0.1", "status");
        await original.Member.StopAsync();
        WasOffForLong(original);

        // As the message says. The original is then the old disk of a machine that has moved.
        await clone.ServeAsync("init");
        await ShowsAsync(clone, $"@127.0.0.1:{clone.Port + 1}", "token", "create");
        await IsKeptOutAsync(original.Start("init"), clone);
        await clone.ControlAsync("put", "a", "1");
    }

    [Fact]
    public async Task A_cluster_that_was_replaced_at_another_address_serves_nobody()
    {
        await using Installed lost = new("n1");
        await using Installed restored = new("n2");
        await lost.ServeAsync("init");
        await lost.ControlAsync("token", "create");
        await Eventually.TrueAsync("it has served", () => File.Exists(lost["data/member/served"]));
        await lost.ControlAsync("snapshot", "save", lost["saved.db"]);
        await lost.Member!.KillAsync();
        WasOffForLong(lost);
        await restored.ServeAsync("init", "--snapshot", lost["saved.db"], "--backup-key-file", lost["pki/backup.keys"]);

        Assert.Equal(1, await lost.Start("init").EndsAsync());
        Assert.Contains("the cluster was restored without this machine", lost.Member.Log);
        Assert.DoesNotContain("ready to serve client requests", lost.Member.Log);
        await restored.ControlAsync("put", "a", "1");

        // As the message says. The word holds beside the other cluster, and through a long outage.
        await lost.ServeAsync("overrule");
        await lost.Member.KillAsync();
        WasOffForLong(lost);
        await lost.ServeAsync("init");
        await ShowsAsync(lost, "tenet give-up", "status");
        await restored.ControlAsync("put", "a", "2");
    }

    [Fact]
    public async Task A_cluster_that_serves_goes_on_beside_its_successor_until_it_is_given_up()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed restored = new("m1");
        await second.ServeAsync("join", await first.ServeAsync("init"));
        await ShowsAsync(first, "members: n1, n2", "ca", "status");
        await first.ControlAsync("snapshot", "save", first["saved.db"]);
        await Task.WhenAll(first.Member!.StopAsync(), second.Member!.StopAsync());
        Assert.Equal(0, (await restored.SetUpAsync("init", "--snapshot", first["saved.db"], "--backup-key-file", first["pki/backup.keys"])).ExitCode);
        await Task.WhenAll(first.ServeAsync("init"), second.ServeAsync("init"));
        await restored.ServeAsync("init");
        await Task.WhenAll(ShowsAsync(first, "second-cluster", "status", "-w", "json"), ShowsAsync(restored, "second-cluster", "status", "-w", "json"));
        await Eventually.TrueAsync("both have decided", () => File.Exists(first["pki/beside"]) && File.Exists(second["pki/beside"]));

        await Task.WhenAll(first.Member.KillAsync(), second.Member.KillAsync());
        WasOffForLong(first, second);
        await Task.WhenAll(first.ServeAsync("init"), second.ServeAsync("init"));
        Assert.Contains("Would stop n2", (await first.RunAsync("tenet", "give-up")).Output);
        await first.ControlAsync("put", "a", "old");

        // A machine that is off gets the order from a stopped one.
        await second.Member.StopAsync();
        ToolResult given = await first.RunAsync("tenet", "give-up", "--yes");
        Assert.True(given.ExitCode == 0 && given.Output.Contains("n2 does not answer", StringComparison.Ordinal), $"{given}");
        Assert.Equal(1, await first.Member.EndsAsync());
        RunningProgram late = second.Start("init");
        await Eventually.TrueAsync("it is told", async _ => await first.Start("init").EndsAsync() == 1 && late.HasExited);
        Assert.Contains("'tenet give-up'", late.Log);
        await restored.ControlAsync("put", "a", "new");
    }

    [Fact]
    public async Task A_cluster_whose_archive_was_continued_stops_although_nobody_calls_it()
    {
        await using Installed lost = new("n1");
        await using Installed restored = new("m1");
        await lost.ServeAsync("init", "--backup-url", lost.Archive(), "--backup-interval", "1s");
        await ShowsAsync(lost, "the archive is well", "backup", "status");
        await lost.Member!.StopAsync();
        await restored.ServeAsync("init", "--restore=latest", "--assume-stopped", "--backup-url", lost.Archive(), "--backup-key-file", lost["pki/backup.keys"]);
        await Eventually.TrueAsync("it has left its notice", () => Directory.GetFiles(lost["archive"], "successor.*").Any(static name => !name.EndsWith(".writing", StringComparison.Ordinal)));
        await restored.Member!.StopAsync();

        Assert.Equal(1, await lost.Start("init").EndsAsync());
        Assert.DoesNotContain("ready to serve client requests", lost.Member.Log);
        await lost.ServeAsync("overrule");
        await lost.Member.StopAsync();
        await lost.ServeAsync("init");
    }

    [Fact]
    public async Task A_second_process_on_the_same_files_writes_nothing()
    {
        await using Installed machine = new("n1");
        await machine.ServeAsync("init");
        string settings = File.ReadAllText(machine["tenet.yaml"]);
        int port = Ports.NextThree();

        // Other ports stand for another container.
        foreach (int offset in (int[])[0, 1, 2])
            settings = string.Join('\n', settings.Split('\n').Select(line => line.StartsWith("listen-", StringComparison.Ordinal) ? line.Replace($":{machine.Port + offset}", $":{port + offset}", StringComparison.Ordinal) : line));
        File.WriteAllText(machine["second.yaml"], settings);
        string[] before = Directory.GetFiles(machine["pki"]);
        ToolResult refused = await machine.RunAsync("tenet", "--config-file", machine["second.yaml"]);
        Assert.True(refused.ExitCode == 1 && refused.Errors.Contains("another process runs on", StringComparison.Ordinal), $"{refused}");
        Assert.Equal(before, Directory.GetFiles(machine["pki"]));
        await machine.Member!.StopAsync();
        await machine.ServeAsync("init");
    }

    [Fact]
    public async Task A_cluster_is_not_forced_beside_a_quorum()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed third = new("n3");
        string token = await first.ServeAsync("init");
        await Task.WhenAll(second.ServeAsync("join", token), third.ServeAsync("join", token));
        await ShowsAsync(third, "members: n1, n2, n3", "ca", "status");
        await third.Member!.StopAsync();
        await first.ControlAsync("put", "a", "1");
        string settings = File.ReadAllText(third["tenet.yaml"]);
        File.WriteAllText(third["tenet.yaml"], settings + "force-new-cluster: true\n");
        Assert.Equal(1, await third.Start("init").EndsAsync());
        Assert.Contains("a cluster that still serves", third.Member.Log);
        Assert.Equal(1, await third.Start("init", "--backup-url", third.Archive()).EndsAsync());
        Assert.Equal(settings + "force-new-cluster: true\n", File.ReadAllText(third["tenet.yaml"]));
        Assert.Empty(Directory.GetFileSystemEntries(third["archive"]));

        File.WriteAllText(third["tenet.yaml"], settings);
        await third.ServeAsync("init");
        Assert.Equal("1", await third.ControlAsync("get", "a", "--print-value-only"));
    }

    [Fact]
    public async Task Data_from_before_a_restore_goes_on_only_by_force_and_its_peer_then_stops()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await second.ServeAsync("join", await first.ServeAsync("init"));
        await ShowsAsync(first, "members: n1, n2", "ca", "status");
        await first.ControlAsync("snapshot", "save", first["saved.db"]);
        await first.ControlAsync("put", "later", "1");
        await Task.WhenAll(first.Member!.StopAsync(), second.Member!.StopAsync());
        Directory.Move(first["data/member"], first["data/before"]);
        await first.ServeAsync("init", "--snapshot", first["saved.db"]);
        await first.Member.StopAsync();
        Directory.Delete(first["data/member"], recursive: true);
        Directory.Move(first["data/before"], first["data/member"]);

        Assert.Equal(1, await first.Start("init").EndsAsync());
        Assert.Contains("start once with force-new-cluster", first.Member.Log);
        await File.AppendAllTextAsync(first["tenet.yaml"], "force-new-cluster: true\n");
        await first.ServeAsync("init");
        Assert.Equal("1", await first.ControlAsync("get", "later", "--print-value-only"));
        WasOffForLong(second);
        Assert.Equal(1, await second.Start("init").EndsAsync());
    }

    [Fact]
    public async Task A_forced_cluster_gets_a_new_archive_and_a_lost_machine_that_joins_follows()
    {
        await using Installed lost = new("n1");
        await using Installed left = new("n2");
        await left.ServeAsync("join", await lost.ServeAsync("init", "--backup-url", lost.Archive(), "--backup-interval", "1s"));
        await ShowsAsync(left, "members: n1, n2", "ca", "status");
        await Task.WhenAll(lost.Member!.KillAsync(), left.Member!.StopAsync());

        const string Force = "force-new-cluster: true\n";
        await File.AppendAllTextAsync(left["tenet.yaml"], Force);
        await left.ServeAsync("init", "--backup-url", left.Archive());
        await File.WriteAllTextAsync(left["tenet.yaml"], File.ReadAllText(left["tenet.yaml"]).Replace(Force, "", StringComparison.Ordinal));
        Directory.Delete(lost["data/member"], recursive: true);
        await lost.ServeAsync("join", await left.ControlAsync("token", "create"));
        Assert.Contains(left["archive"], File.ReadAllText(lost["tenet.yaml"]));
        await ShowsAsync(lost, "the archive is well", "backup", "status");
    }

    [Fact]
    public async Task A_machine_that_has_missed_three_CAs_comes_back()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed third = new("n3");
        string token = await first.ServeAsync("init");
        await Task.WhenAll(second.ServeAsync("join", token), third.ServeAsync("join", token));
        await ShowsAsync(first, "members: n1, n2, n3", "ca", "status");
        await third.Member!.StopAsync();
        for (int change = 0; change < 3; change++)
        {
            await first.ControlAsync("ca", "rotate");
            await first.ControlAsync("ca", "retire", "--force");
        }

        await third.ServeAsync("init");
        await ShowsAsync(third, "members: n1, n2, n3", "ca", "status");
    }

    private static void WasOffForLong(params Installed[] machines)
    {
        foreach (string served in machines.Select(static machine => machine["data/member/served"]))
        {
            File.WriteAllBytes(served, []);
            File.SetLastWriteTimeUtc(served, DateTime.UtcNow.AddMinutes(-1));
        }
    }

    private static async Task IsKeptOutAsync(RunningProgram clone, Installed member)
    {
        Assert.Equal(1, await clone.EndsAsync());
        Assert.Contains($"a clone of the member that runs at https://127.0.0.1:{member.Port + 1}", clone.Log);
    }

    private static Task ShowsAsync(Installed machine, string expected, params string[] command) => Eventually.TrueAsync(
        expected,
        async complaint => await machine.TryControlAsync(command) is var result && (result.Output.Contains(expected, StringComparison.Ordinal) || complaint.Note($"{result}")),
        TimeSpan.FromMinutes(1));
}
