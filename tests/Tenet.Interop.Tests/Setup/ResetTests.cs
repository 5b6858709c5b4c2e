namespace Tenet.Interop.Tests.Setup;

[Trait("Run", "Long")]
public sealed class ResetTests
{
    [Fact]
    public async Task Only_a_stopped_machine_is_wiped_and_only_of_its_own_files()
    {
        await using Installed machine = new("n1");
        await machine.ServeAsync("init", "--backup-url", $"file://{Directory.CreateDirectory(machine["data/archive"])}", "--wal-dir", machine["wal"], "--backup-interval", "1h");
        await machine.ControlAsync("backup", "status");
        await machine.ControlAsync("put", "a", "1");
        string[] foreign = [machine["data/member.bak"], machine["data/members.txt"], machine["pki/company.crt"], machine["wal/table"]];
        foreach (string file in foreign)
            await File.WriteAllTextAsync(file, "mine");
        Assert.Contains("because the member runs", (await machine.RunAsync("tenet", "reset", "--yes")).Errors);
        await machine.Member!.StopAsync();

        string[] before = FilesOf(machine);
        ToolResult asked = await machine.RunAsync("tenet", "reset");
        Assert.True(asked.ExitCode == 1 && asked.Output.Contains($"Would delete {machine["data/member"]}\n", StringComparison.Ordinal), $"{asked}");
        Assert.Equal(before, FilesOf(machine));
        for (int attempt = 0; attempt < 2; attempt++)
            Assert.Equal(0, (await machine.RunAsync("tenet", "reset", "--yes")).ExitCode);
        Assert.Equal([.. before.Where(file => file.StartsWith(machine["data/archive"], StringComparison.Ordinal)), .. foreign], FilesOf(machine));

        await machine.ServeAsync("init");
        Assert.Equal("", await machine.ControlAsync("get", "a"));
    }

    [Fact]
    public async Task A_member_from_flags_keeps_its_files()
    {
        await using Installed machine = new("n1");
        foreach (string file in (string[])["data/member/snap/db", "pki/ca.crt", "tenet.yaml"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(machine[file])!);
            await File.WriteAllTextAsync(machine[file], "name: mine\n");
            await machine.RunAsync("tenet", "reset", "--yes");
        }

        Assert.Equal(3, FilesOf(machine).Length);
    }

    private static string[] FilesOf(Installed machine) => [.. Directory.GetFiles(machine[""], "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
}
