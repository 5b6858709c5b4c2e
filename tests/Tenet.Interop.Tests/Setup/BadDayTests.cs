using System.Security.Cryptography;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Setup;

[Trait("Run", "Long")]
public sealed class BadDayTests
{
    [InteropFact]
    public async Task Etcd_runs_on_a_members_data_and_the_record_waits_for_it()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await using Installed third = new("n3");
        string token = await first.ServeAsync("init");
        await Task.WhenAll(second.ServeAsync("join", token), third.ServeAsync("join", token));
        await third.Member!.StopAsync();
        await first.ControlAsync("put", "a", "1");
        string missed = await first.ControlAsync("token", "create");

        await using (RunningProgram etcd = RunningProgram.Start(Binaries.NewEtcd, ["--config-file", third["tenet.yaml"]]))
        {
            await etcd.ServesAsync();
            Assert.Equal("1", await third.ControlAsync("get", "a", "--print-value-only"));
            Assert.Single((await first.ControlAsync("endpoint", "hashkv", "--cluster")).Split('\n').Select(static line => line.Split(", ")[1]).Distinct());
            Assert.Contains("the member n3 cannot keep the cluster's record", (await first.TryControlAsync("ca", "rotate")).Errors);
            await etcd.StopAsync();
        }

        // etcd has dropped one change. The member must not answer from its older record.
        await third.ServeAsync("join", token);
        Assert.Contains(missed.Split('.')[1], await third.ControlAsync("token", "list"));
        await third.ControlAsync("token", "revoke", missed);
        Assert.DoesNotContain(missed.Split('.')[1], await first.ControlAsync("token", "list"));
        Assert.DoesNotContain("old CA", await third.ControlAsync("ca", "rotate"));
    }

    [Fact]
    public async Task A_member_gets_back_its_data_and_its_certificates()
    {
        // All three have the same host name.
        await using Installed first = new(null);
        await using Installed second = new(null);
        await using Installed third = new(null);
        string token = await first.ServeAsync("init", "--memory-limit", "128MiB");
        await Task.WhenAll(second.ServeAsync("join", token), third.ServeAsync("join", token));
        await first.ControlAsync("put", "a", "1");

        foreach (string damaged in (string[])["record", "peer.crt", "ca.crt"])
        {
            await second.Member!.KillAsync();
            await File.WriteAllTextAsync(second[$"pki/{damaged}"], "damaged");
            await second.ServeAsync("init");
            await Eventually.TrueAsync($"{damaged} is mended", () => File.ReadAllText(second[$"pki/{damaged}"]) != "damaged");
        }

        await first.Member!.KillAsync();
        Directory.Delete(first["data"], recursive: true);
        await first.ServeAsync("init");
        Assert.Equal("1", await first.ControlAsync("get", "a", "--print-value-only"));
        Assert.Matches(@"members: (\S+), \1-\w+, \1-\w+\n", await first.ControlAsync("ca", "rotate"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Old_data_does_not_join_a_restored_or_forced_cluster(bool isRestored)
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        string old = await first.ServeAsync("init");
        await second.ServeAsync("join", old);
        await Eventually.TrueAsync("both are recorded", async _ => (await first.ControlAsync("ca", "status")).Contains("n1, n2", StringComparison.Ordinal));
        await first.ControlAsync("snapshot", "save", first["saved.db"]);
        await Task.WhenAll(first.Member!.KillAsync(), second.Member!.KillAsync());
        if (isRestored)
        {
            Directory.Delete(first["data/member"], recursive: true);
            await first.ServeAsync("init", "--snapshot", first["saved.db"]);
            Assert.Equal(1, await second.Start("join", old).EndsAsync());
            Assert.Contains("the cluster was restored without this machine", second.Member.Log);

            await first.Member.StopAsync();
            Assert.Equal(1, await second.Start("join", old).EndsAsync());
            Assert.Contains("the cluster was restored without this machine", second.Member.Log);
            await first.ServeAsync("init");
        }
        else
        {
            await File.AppendAllTextAsync(first["tenet.yaml"], "force-new-cluster: true\n");
            await first.ServeAsync("init");
            await first.ControlAsync("token", "list");
            Assert.Equal(1, await second.Start("join", old).EndsAsync());
            Assert.Contains("force-new-cluster has taken over", second.Member.Log);
        }

        string token = await first.ControlAsync("token", "create");
        await second.RefusesAsync("does not confirm it as a member", "join", token);
        Directory.Delete(second["data/member"], recursive: true);
        await second.ServeAsync("join", token);
        ToolResult repeated = await second.SetUpAsync("join", await first.ControlAsync("token", "create"));
        Assert.True(repeated.ExitCode == 0, $"{repeated}");
        if (isRestored)
            return;

        // The line is still in the settings.
        await first.Member!.StopAsync();
        Assert.Equal(1, await first.Start("init", "--backup-url", first.Archive()).EndsAsync());
        Assert.Contains("has acted at an earlier start", first.Member.Log);
        await first.ServeAsync("init");
        Assert.Contains("n2", await first.ControlAsync("member", "list"), StringComparison.Ordinal);
        await second.ControlAsync("put", "a", "1");
    }

    [Fact]
    public async Task The_secrets_follow_a_rotation_of_the_archives_key()
    {
        await using Installed first = new("n1");
        await using Installed second = new("n2");
        await second.ServeAsync("join", await first.ServeAsync("init"));
        string old = await File.ReadAllTextAsync(first["pki/backup.keys"]);
        string next = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)) + "\n";
        await RestartWithAsync(old + next);
        await RestartWithAsync(next + old);

        // Each machine lists the key's ID. The CA's key and the token name it once they are encrypted with it.
        string id = Convert.ToHexStringLower(HKDF.DeriveKey(HashAlgorithmName.SHA256, Convert.FromBase64String(next), 8, [], "tenet archive key id"u8.ToArray()));
        foreach (Installed machine in (Installed[])[first, second])
            await Eventually.TrueAsync("the secrets have the new key", () => File.ReadAllText(machine["pki/record"]).AsSpan().Count(id) == 4);
        await RestartWithAsync(next);
        Assert.Contains("members: n1, n2", await second.ControlAsync("ca", "rotate"));

        async Task RestartWithAsync(string keys)
        {
            foreach (Installed machine in (Installed[])[first, second])
            {
                await machine.Member!.StopAsync();
                await File.WriteAllTextAsync(machine["pki/backup.keys"], keys);
                await machine.ServeAsync("init");
            }
        }
    }
}
