using System.IO.Compression;

namespace Tenet.Interop.Tests.Setup;

public sealed class InitTests
{
    private static readonly string Sample = Path.Combine(SourceTree.Root, "tests/Tenet.Interop.Tests/Setup/Version1");

    [Fact]
    [Trait("Run", "Long")]
    public async Task It_founds_nothing_where_it_cannot_tell_and_overwrites_nothing()
    {
        await using Installed machine = new("n1");
        await machine.RefusesAsync("cannot use the archive", "init", "--backup-url", $"file://{machine["unmounted"]}");
        await machine.RefusesAsync("--restore needs a moment", "init", "--restore", "");
        await machine.RefusesAsync("invalid value", "init", "--max-txn-ops", "1\nname: x");
        Directory.CreateDirectory(machine["used/member/snap"]);
        await File.WriteAllTextAsync(machine["used/member/snap/db"], "precious");
        await machine.RefusesAsync("has the data of a member already", "init", "--data-dir", machine["used"]);
        Assert.False(File.Exists(machine["tenet.yaml"]));

        string token = Installed.TokenIn((await machine.SetUpAsync("init")).Output);
        Assert.Equal(token, await machine.ServeAsync("init"));
        ToolResult repeated = await machine.RunAsync("tenet", ["init", .. machine.Place]);
        Assert.True(repeated.ExitCode == 0 && repeated.Output.Contains("n1 runs already", StringComparison.Ordinal), $"{repeated}");
        await machine.RefusesAsync("nothing was restored", "init", "--snapshot", machine["used/member/snap/db"]);

        await machine.Member!.KillAsync();
        Directory.Delete(machine["data"], recursive: true);
        RunningProgram empty = machine.Start("init");
        await Eventually.TrueAsync("it waits", complaint => Task.FromResult(empty.Log.Contains("no member has its data", StringComparison.Ordinal) || complaint.Note(empty.Log)));
    }

    /// <summary>The sample's CA was made with a lifetime of a hundred years, and its key protects nothing.</summary>
    [Theory]
    [InlineData("record", "users: app, root")]
    [InlineData("record-short-lived", "users: app, root (expired)")]
    public async Task A_stored_record_of_version_1_gives_its_CA_and_settings_back(string record, string users)
    {
        await using Installed machine = new("n1");
        await using (GZipStream packed = new(File.OpenRead($"{Sample}/snapshot.db.gz"), CompressionMode.Decompress))
        await using (FileStream snapshot = File.Create(machine["snapshot.db"]))
            await packed.CopyToAsync(snapshot);
        await machine.RefusesAsync("encrypted with the key", "init", "--snapshot", machine["snapshot.db"]);

        // The machine's copy is newer than the snapshot: it has one more user.
        Directory.CreateDirectory(machine["pki"]);
        File.Copy($"{Sample}/{record}", machine["pki/record"]);
        await machine.ServeAsync("init", "--snapshot", machine["snapshot.db"], "--backup-key-file", $"{Sample}/backup.keys");
        Assert.Equal("hello", await machine.ControlAsync("--cacert", $"{Sample}/ca.crt", "get", "/app/greeting", "--print-value-only"));
        Assert.Contains(users, await machine.ControlAsync("ca", "status"));
        Assert.Contains("max-txn-ops: 77", File.ReadAllText(machine["tenet.yaml"]));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Commands_that_are_killed_at_each_of_their_files_can_be_repeated()
    {
        foreach (string file in (string[])["pki", "pki/backup.keys", "pki/ca.crt", "pki/record", "pki/mark", "tenet.yaml", "data/member/snap/db", "data/member/wal"])
        {
            await using Installed first = new("n1");
            await using Installed second = new("n2");
            await first.KillAtAsync(file, "init", "--backup-url", first.Archive());
            string token = await first.ServeAsync("init", "--backup-url", first.Archive());
            await second.KillAtAsync(file, "join", token);
            await second.ServeAsync("join", token);
            Assert.Equal(2, (await second.ControlAsync("member", "list")).Split('\n').Length);
            Assert.Contains("true", await second.ControlAsync("auth", "status"));
        }
    }
}
