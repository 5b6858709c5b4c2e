using Tenet.TestSupport.Stores;

namespace Tenet.Interop.Tests.Setup;

[Trait("Run", "Long")]
public sealed class AzureArchiveTests
{
    /// <summary>Its tokens last four seconds, so many expire meanwhile.</summary>
    [AzuriteFact]
    public async Task A_cluster_with_a_workload_identity_is_drilled_and_lost_and_restored_to_a_second()
    {
        await using Azurite store = new();
        await store.StartAsync();
        using FakeTokenService tokens = new(store.Certificate) { Life = TimeSpan.FromSeconds(4) };
        using TemporaryDirectory pod = new();
        await File.WriteAllTextAsync(pod["token"], "of-the-service-account");
        string[] identity = [$"AZURE_AUTHORITY_HOST={tokens.Url}", "AZURE_TENANT_ID=tenant", "AZURE_CLIENT_ID=client", $"AZURE_FEDERATED_TOKEN_FILE={pod["token"]}"];
        await using Installed first = Machine("n1", store, identity), second = Machine("n2", store, identity), third = Machine("n3", store, identity);
        string token = await first.ServeAsync("init", "--backup-url", store.Url, "--backup-interval", "1s");
        await second.ServeAsync("join", token);
        await third.ServeAsync("join", token);

        await first.ControlAsync("put", "/state", "good");
        DateTimeOffset moment = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 2);
        await Eventually.TrueAsync("that second is over", () => DateTimeOffset.UtcNow > moment.AddSeconds(1));
        await second.ControlAsync("put", "/state", "bad");
        await Eventually.TrueAsync("every member could write the archive", async _ => (await first.TryControlAsync("backup", "status")).ExitCode == 0);

        // A drill needs only the right to read.
        string[] archive = ["--backup-url", store.Url, "--backup-key-file", first["pki/backup.keys"]];
        await using Installed spare = Machine("spare", store, $"AZURE_STORAGE_SAS_TOKEN={Azurite.Sas("rl", DateTimeOffset.UtcNow.AddHours(1))}");
        string[] get = ["backup", "get", "/state", .. archive];
        await Eventually.TrueAsync("the archive has the write", async _ => (await spare.RunAsync("tenetutl", get)).Output.EndsWith("\nbad\n", StringComparison.Ordinal));
        Assert.Contains("--backup-key-file", (await spare.RunAsync("tenetutl", "backup", "get", "/state", "--backup-url", store.Url)).Errors);
        await spare.ServeAsync(["init", "--copy", "--restore", "latest", .. archive]);
        Assert.Equal("bad", await spare.ControlAsync("get", "/state", "--print-value-only"));

        await using Installed next = Machine("n4", store, $"AZURE_POD_IDENTITY_AUTHORITY_HOST={tokens.Url}"), last = Machine("n5", store, $"AZURE_STORAGE_KEY={Azurite.Key}");
        string[] restore = ["init", "--restore", $"{moment.UtcDateTime:s}Z", .. archive];
        await next.RefusesAsync("a member of this cluster still runs", restore);
        await Task.WhenAll(first.Member!.KillAsync(), second.Member!.KillAsync(), third.Member!.KillAsync());
        await last.ServeAsync("join", await next.ServeAsync(restore));
        Assert.Equal("good", await last.ControlAsync("get", "/state", "--print-value-only"));

        await Eventually.TrueAsync("the restored cluster has its backup", async _ => (await last.TryControlAsync("backup", "status")).ExitCode == 0);
        ToolResult verified = await spare.RunAsync("tenetutl", ["backup", "verify", .. archive]);
        Assert.True(verified.ExitCode == 0, $"{verified}");
        Assert.All([first, second, third], static machine => Assert.DoesNotContain("failed to write to the archive", machine.Member!.Log));
        Assert.True(tokens.Issued.Length > 6, "no token was renewed");
    }

    [Fact]
    public async Task An_immutable_container_takes_a_backup_and_a_restore_that_follows_the_advice()
    {
        using FakeAzure store = new() { IsImmutable = true };
        await using Installed lost = new("n1"), refused = new("n2"), next = new("n3");
        Array.ForEach([lost, refused, next], static machine => machine.Variables["AZURE_STORAGE_KEY"] = Azurite.Key);
        string url = $"azblob://backups?account=tenet&endpoint={store.Url}";
        await lost.ServeAsync("init", "--backup-url", url, "--backup-interval", "1s");
        Assert.All([$"the archive at {url},", "with this shell's variables"], text => Assert.Contains(text, lost.Member!.Log));
        Assert.Contains("keeps the credentials with which it was started", (await lost.RunAsync("tenet", "init")).Errors);
        await lost.ControlAsync("put", "a", "1");
        await lost.ControlAsync("backup", "status");
        await lost.Member!.StopAsync();

        string[] restore = ["init", "--restore", "latest", "--backup-url", url, "--backup-key-file", lost["pki/backup.keys"]];
        await refused.RefusesAsync("--assume-stopped", restore);
        await next.ServeAsync([.. restore, "--assume-stopped"]);
        Assert.Equal("1", await next.ControlAsync("get", "a", "--print-value-only"));
        await next.ControlAsync("backup", "status");
    }

    private static Installed Machine(string name, Azurite store, params string[] variables)
    {
        Installed machine = new(name) { Variables = { ["SSL_CERT_FILE"] = store.Authority.File } };
        foreach (string[] variable in variables.Select(static variable => variable.Split('=', 2)))
            machine.Variables[variable[0]] = variable[1];
        return machine;
    }
}
