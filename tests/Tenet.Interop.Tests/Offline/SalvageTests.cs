using System.Text;
using System.Text.Json;
using Tenet.Foundation.Files;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Setup;

namespace Tenet.Interop.Tests.Offline;

/// <summary>A damaged single member prints commands. A shell runs exactly those, and the member serves again.</summary>
[Trait("Run", "Long")]
public sealed class SalvageTests
{
    private const string Salvage = "tenetutl snapshot salvage";
    private const string Victim = "the value that the disk spoils";

    private static readonly string Filling = new('.', 3900);
    private static readonly string[] Identity = ["--initial-advertise-peer-urls", ServerProcess.PeerUrl, "--initial-cluster", $"default={ServerProcess.PeerUrl}"];

    [InteropTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_refusal_to_start_leads_to_a_serving_member_each_time(bool isPlain)
    {
        using Scratch scratch = new();
        string data = scratch["the member's data"];
        string[] flags = isPlain ? [] : ["--wal-dir", scratch["log"], "--self-heal=false"];
        for (int round = 0; round < 3; round++)
        {
            await using (ServerProcess member = await ServerProcess.StartAsync(Binaries.Subject, data, flags))
            {
                foreach (string key in new[] { $"a{round}", "victim", $"z{round}" })
                    await member.Client.PutAsync(key, (key == "victim" ? Victim + round : "") + Filling);
                await member.StopAsync();
            }

            Spoil(data, Victim + round);
            string said = await FollowAsync(CommandsIn((await ServerProcess.StartAndFailAsync(Binaries.Subject, data, flags)).Errors));

            // Only the first log has all of the cluster's entries.
            Assert.Contains(round == 0 ? "Nothing is missing" : "lost      \"victim\"", said, StringComparison.Ordinal);
        }

        string snapshot = Directory.GetFiles(data, "*.db").Max(StringComparer.Ordinal)!;
        await Tool.OutputAsync(Binaries.NewEtcd.Beside("etcdutl"), ["snapshot", "restore", snapshot, "--data-dir", scratch["etcd"], .. Identity]);
        await using ServerProcess tenet = await ServerProcess.StartAsync(Binaries.Subject, data, flags);
        await using ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["etcd"]);
        foreach (ServerProcess server in new[] { tenet, etcd })
        {
            Assert.Equal(["a0", "a1", "a2", "z0", "z1", "z2"], (await server.Client.EverythingAsync()).Kvs.Select(static each => each.Key.ToStringUtf8()));
            Assert.True((await server.Client.PutAsync("after", "v")).Value.Header.Revision > 2_000_000_000);
            Assert.Empty((await server.Client.StatusAsync()).Value.Errors);
        }
    }

    [Fact]
    public async Task The_finding_of_a_running_member_of_init_leads_to_one_with_its_users_and_quotas()
    {
        await using Installed machine = new("n1");
        await machine.ServeAsync("init");
        await machine.ControlAsync("user", "add", "app", "--no-password");
        await machine.ControlAsync("quota", "set", "/app/", "--keys", "77");
        for (int round = 0; round < 2; round++)
        {
            foreach (string key in new[] { "a", "victim", "z" })
                await machine.ControlAsync("put", key, (key == "victim" ? Victim + round : "") + Filling);
            await machine.ControlAsync("defrag");
            Spoil(machine["data"], Victim + round);
            string status = "";
            await Eventually.TrueAsync("it names the command", async complaint =>
            {
                await machine.TryControlAsync("get", "victim", "--command-timeout=1s");
                status = (await machine.TryControlAsync("status")).Output;
                return status.Contains(Salvage, StringComparison.Ordinal) || complaint.Note(status);
            });
            await machine.Member!.StopAsync();
            string[] commands = Quoted(status)[..3];
            await FollowAsync([.. commands[..2], commands[2] + " --no-start"]);
            await machine.ServeAsync("init");
            Assert.Equal(round == 0 ? "a\n\nvictim\n\nz" : "a\n\nz", await machine.ControlAsync("get", "", "--prefix", "--keys-only"));
            Assert.Equal("app\nroot", await machine.ControlAsync("user", "list"));
            Assert.Contains("77", await machine.ControlAsync("quota", "list"), StringComparison.Ordinal);
            Assert.DoesNotContain("damaged", (await machine.TryControlAsync("status")).Output, StringComparison.Ordinal);
        }
    }

    [InteropFact]
    public async Task The_directory_of_a_killed_etcd_is_restored_and_salvaged_with_its_log()
    {
        using Scratch scratch = new();
        string before;
        await using (ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["etcd"], "--backend-batch-interval=1h"))
        {
            await etcd.Client.PutAsync("victim", Victim);
            await etcd.Client.CompactAsync((await etcd.Client.PutAsync("stored", "v")).Value.Header.Revision);
            await etcd.Client.PutAsync("logged", "v");
            before = $"{(await etcd.Client.EverythingAsync()).Kvs}";
            await etcd.KillAsync();
        }

        await Tenetutl.OutputAsync(["snapshot", "restore", scratch["etcd/member/snap/db"], "--skip-hash-check", "--data-dir", scratch["restored"], .. Identity]);
        Spoil(scratch["etcd"], Victim);
        await Tenetutl.OutputAsync("snapshot", "salvage", scratch["etcd"], scratch["saved.db"]);
        await Tenetutl.OutputAsync(["snapshot", "restore", scratch["saved.db"], "--data-dir", scratch["salvaged"], .. Identity]);
        foreach (string data in new[] { "restored", "salvaged" })
        {
            await using ServerProcess server = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch[data]);
            Assert.Equal(before, $"{(await server.Client.EverythingAsync()).Kvs}");
        }

        File.Copy(scratch["etcd/member/snap/db"], scratch["bare"]);
        Assert.Contains("Keys: 0 saved, 0 lost, 2 doubtful", (await Tenetutl.RunAsync("snapshot", "salvage", scratch["bare"], scratch["bare.db"])).Output, StringComparison.Ordinal);
    }

    private static void Spoil(string data, string text)
    {
        using IFile file = OsFileSystem.Instance.Open($"{data}/member/snap/db", FileOpenMode.Existing, FileAccess.ReadWrite);
        byte[] bytes = new byte[file.Length];
        file.Read(bytes, 0);
        for (int at = bytes.Length; (at = bytes.AsSpan(0, at).LastIndexOf(Encoding.ASCII.GetBytes(text))) >= 0;)
            file.Write("garbage"u8, at);
    }

    private static string[] CommandsIn(string log)
    {
        Assert.True(log.Contains(Salvage, StringComparison.Ordinal), log);
        using JsonDocument line = JsonDocument.Parse(log.Split('\n').Last(static each => each.Contains(Salvage, StringComparison.Ordinal)));
        return Quoted(string.Join(' ', line.RootElement.EnumerateObject().Select(static each => each.Value.ToString())));
    }

    private static string[] Quoted(string text) =>
        [.. text.Split('`').Where(static (_, index) => index % 2 == 1).SkipWhile(static command => !command.StartsWith(Salvage, StringComparison.Ordinal))];

    private static async Task<string> FollowAsync(string[] commands)
    {
        static string Function(string name) => $"{name}() {{ '{string.Join("' '", [Binaries.Built(name).FileName, .. Binaries.Built(name).Prefix])}' \"$@\"; }}; ";
        string said = "";
        foreach (string command in commands)
        {
            ToolResult run = await Tool.RunAsync("sh", ["-c", Function("tenet") + Function("tenetutl") + command]);
            Assert.True(run.ExitCode == 0 || (run.ExitCode == 2 && command == commands[0]), $"{command}: {run}");
            said += run.Output;
        }

        return said;
    }
}
