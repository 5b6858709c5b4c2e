using System.Text.RegularExpressions;

namespace Tenet.Interop.Tests.Setup;

/// <summary><see cref="Installed.RefusesAsync"/> compares all files of the machine, and here those include the archive.</summary>
[Trait("Run", "Long")]
public sealed partial class RefusalTests
{
    [Fact]
    public async Task A_refused_command_changes_no_file_and_advises_a_copy_only_where_that_helps()
    {
        await using Installed machine = new("n1");
        await using Installed other = new("other");
        await using Installed fresh = new("fresh");
        string token = await other.ServeAsync("init");
        await other.ControlAsync("snapshot", "save", other["saved.db"]);
        await LoseAsync(machine);
        byte[] saved = File.ReadAllBytes(machine["saved.db"]);
        await File.WriteAllBytesAsync(machine["short.db"], saved[..^1000]);
        saved[12_300] ^= 1;
        await File.WriteAllBytesAsync(machine["damaged.db"], saved);
        string[] noArchive = ["--backup-url", ""];
        string[] newPlaces = ["--audit-log", fresh["logs/deep/audit"], "--data-dir", fresh["disk/data"]];

        (Installed At, string Problem, string[] Command)[] refusals =
        [
            (machine, "its checksum is wrong", ["init", "--snapshot", machine["damaged.db"], .. noArchive]),
            (machine, "its checksum is wrong", ["init", "--snapshot", machine["damaged.db"], "--copy"]),
            (machine, "has no checksum", ["init", "--snapshot", machine["short.db"], "--copy"]),
            (machine, "missing.db", ["init", "--snapshot", machine["missing.db"], "--copy"]),
            (machine, "needs an empty archive", ["init", "--snapshot", machine["saved.db"]]),
            (machine, "'tenetutl backup list' shows", ["init", "--restore", "77"]),
            (machine, "has other keys", ["init", "--restore", "latest", "--backup-key-file", other["pki/backup.keys"]]),
            (machine, "cannot use --wal-dir", ["init", "--restore", "latest", "--wal-dir", machine["wal"]]),
            (machine, "address already in use", ["init", "--restore", "latest", "--port", $"{other.Port}"]),
            (machine, "set up for another cluster", ["join", token]),
            (fresh, "wrong key", ["init", "--restore", "latest", "--backup-url", machine.Archive(), "--backup-key-file", other["pki/backup.keys"], .. newPlaces]),
            (fresh, "has the history", ["init", "--backup-url", machine.Archive(), .. newPlaces]),
            (fresh, "has the history", ["join", token, "--backup-url", machine.Archive(), .. newPlaces]),
        ];
        string[] archived = machine.Files();
        foreach ((Installed at, string problem, string[] command) in refusals)
            Assert.DoesNotContain("--copy", await at.RefusesAsync(problem, command), StringComparison.Ordinal);
        Assert.Contains("add --copy", await fresh.RefusesAsync("encrypted with the key", "init", "--snapshot", machine["saved.db"]), StringComparison.Ordinal);
        Assert.Contains("add --copy", await fresh.RefusesAsync("still runs", "init", "--snapshot", other["saved.db"]), StringComparison.Ordinal);
        Assert.Equal(archived, machine.Files());

        string keys = File.ReadAllText(machine["pki/backup.keys"]);
        await machine.ServeAsync("init", "--copy", "--snapshot", machine["saved.db"]);
        Assert.Equal(keys, File.ReadAllText(KeptKeys().Match(machine.Member!.Log).Groups[1].Value));
    }

    [Fact]
    public async Task No_member_starts_on_a_half_switched_machine_and_the_next_command_finishes_the_switch()
    {
        await using Installed machine = new("n1");
        await LoseAsync(machine);

        // This ends the command between the new record and the data.
        DirectoryInfo obstacle = Directory.CreateDirectory(machine["data/member.founding"]);
        Assert.Equal(1, (await machine.SetUpAsync("init", "--restore", "latest", "--assume-stopped", "--max-txn-ops", "77")).ExitCode);
        obstacle.Delete();
        ToolResult started = await machine.RunAsync("tenet", "--config-file", machine["tenet.yaml"]);
        Assert.True(started.ExitCode == 1 && started.Errors.Contains("has not finished changing", StringComparison.Ordinal), $"{started}");

        await machine.ServeAsync("init");
        Assert.Equal("2", await machine.ControlAsync("get", "a", "--print-value-only"));
        Assert.Contains("max-txn-ops: 77", File.ReadAllText(machine["tenet.yaml"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_that_lost_its_terminal_leaves_nothing_and_a_flag_gets_past_one_that_was_killed()
    {
        await using Installed lost = new("n1");
        await using Installed first = new("first");
        await using Installed second = new("second");
        await LoseAsync(lost);
        string[] restore = ["init", "--restore", "latest", "--backup-url", lost.Archive(), "--backup-key-file", lost["pki/backup.keys"]];
        string[] before = lost.Files();
        Task WatchesAsync() => Eventually.TrueAsync("it watches the archive", () => Directory.GetFiles(lost["archive"], "*.aside", SearchOption.AllDirectories).Length > 0);

        RunningProgram command = first.Start(restore);
        await WatchesAsync();
        await Tool.SignalAsync(command.Id, "HUP");
        Assert.Equal(1, await command.EndsAsync());
        Assert.Equal(before, lost.Files());
        Assert.Empty(first.Files());

        command = first.Start(restore);
        await WatchesAsync();
        await command.KillAsync();
        await second.RefusesAsync("add --take-archive", restore);
        await second.ServeAsync([.. restore, "--take-archive", "--assume-stopped"]);
        Assert.Equal("2", await second.ControlAsync("get", "a", "--print-value-only"));
        Assert.Empty(Directory.GetFiles(lost["archive"], "*.aside", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_archive_that_is_only_read_gives_the_CA_back(bool hasNextArchive)
    {
        await using Installed lost = new("n1");
        await using Installed next = new("next");
        await LoseAsync(lost);
        string[] before = lost.Files();
        string[] own = hasNextArchive ? ["--backup-url", next.Archive()] : [];
        await next.ServeAsync(["init", "--restore", "latest", "--restore-from", lost.Archive(), "--backup-key-file", lost["pki/backup.keys"], .. own]);
        Assert.Contains(hasNextArchive ? "Its backup begins anew" : "It has no continuous backup", next.Member!.Log, StringComparison.Ordinal);
        Assert.Equal("2", await next.ControlAsync("--cacert", lost["pki/ca.crt"], "get", "a", "--print-value-only"));
        Assert.Equal(before, lost.Files());
        if (!hasNextArchive)
            return;

        await next.ControlAsync("put", "a", "3");
        await next.Member.StopAsync();
        Directory.Delete(next["data/member"], recursive: true);
        await next.ServeAsync("init", "--restore", "latest", "--assume-stopped");
        Assert.Equal("3", await next.ControlAsync("--cacert", lost["pki/ca.crt"], "get", "a", "--print-value-only"));
    }

    [Fact]
    public async Task A_damaged_last_object_gets_a_point_that_can_be_restored()
    {
        await using Installed machine = new("n1");
        await LoseAsync(machine);
        string last = Directory.GetFiles($"{Assert.Single(Directory.GetDirectories(machine["archive"]))}/log").Max(StringComparer.Ordinal)!;
        byte[] content = File.ReadAllBytes(last);
        content[^20] ^= 1;
        await File.WriteAllBytesAsync(last, content);

        string refusal = await machine.RefusesAsync("restore the point", "init", "--restore", "latest");
        Assert.DoesNotContain("--copy", refusal, StringComparison.Ordinal);
        await machine.ServeAsync("init", "--restore", refusal.TrimEnd().Split(' ')[^1]);
        Assert.Matches("^[12]$", await machine.ControlAsync("get", "a", "--print-value-only"));
        await machine.ControlAsync("backup", "now");
    }

    /// <summary>Leaves a machine without data, its archive, and the snapshot saved.db.</summary>
    private static async Task LoseAsync(Installed machine)
    {
        await machine.ServeAsync("init", "--backup-url", machine.Archive(), "--backup-interval", "1s");
        await machine.ControlAsync("put", "a", "1");
        await machine.ControlAsync("backup", "now");
        await machine.ControlAsync("snapshot", "save", machine["saved.db"]);
        await machine.ControlAsync("put", "a", "2");
        await machine.Member!.StopAsync();
        Directory.Delete(machine["data/member"], recursive: true);
    }

    [GeneratedRegex(@"former backup keys are kept in (\S+)\.\n")]
    private static partial Regex KeptKeys();
}
