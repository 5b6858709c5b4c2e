using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Follows docs/operations/production.md on three machines with systemd.</summary>
[Collection(Images.Collection)]
public sealed class ProductionTests(Images images) : IDisposable
{
    private const string Page = "docs/operations/production.md";

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [ShippedFact]
    [Trait("Run", "Long")]
    public async Task Three_machines_serve_with_TLS_users_and_an_archive()
    {
        Release release = await images.ReleaseAsync();
        Directory.CreateDirectory(_scratch["shared"]);
        Directory.CreateDirectory(_scratch["backup"]);
        File.Copy(Directory.GetFiles(release.Directory, $"*_{(Release.Platform == "linux-x64" ? "amd64" : "arm64")}.deb").Single(), _scratch["shared/tenet_1_amd64.deb"]);
        await using Network network = await Network.CreateAsync();
        await using Machine first = await BootAsync(network, "n1");
        await using Machine second = await BootAsync(network, "n2");
        await using Machine third = await BootAsync(network, "n3");

        await first.TypeAsync(Step("1. Make certificates and a key"));
        foreach ((Machine machine, string name) in ((Machine[])[first, second, third]).Zip(["n1", "n2", "n3"]))
            await machine.TypeAsync(Step("2. Set up each machine").Replace("name=n1 ", $"name={name} ", StringComparison.Ordinal));
        string users = Step("3. Add users");
        await first.TypeAsync(users);

        string variables = string.Join('\n', users.Split('\n').Where(static line => line.StartsWith("export ", StringComparison.Ordinal)));
        string check = $"{variables}\n{Step("4. Check it")}";
        await Eventually.TrueAsync("the checks pass", async complaint => await first.TryAsync(check) is var result && (result.ExitCode == 0 || complaint.Note(result.Output + result.Errors)));
        Assert.Contains("permission denied", (await second.TryAsync($"{variables}; cd /shared; ETCDCTL_CERT=app.crt ETCDCTL_KEY=app.key tenetctl put /other x")).Errors);
        Assert.NotEqual(0, (await second.TryAsync("cd /shared; curl --cacert peer-ca.crt --cert app.crt --key app.key https://n1.example.com:2380/members")).ExitCode);
        Assert.Contains("hello", await third.TypeAsync("""
            until tenetutl backup get /app/greeting --backup-url file:///mnt/backup/tenet --backup-key-file /shared/backup.keys | grep hello; do sleep 1; done
            """));
    }

    private static string Step(string heading) => $"cd /shared\n{Assert.Single(ShippedFiles.Blocks(Page, heading, "sh"))}";

    private async Task<Machine> BootAsync(Network network, string name) =>
        await Machine.BootAsync(images, await network.AddAsync(name, $"{name}.example.com"), (_scratch["shared"], "/shared"), (_scratch["backup"], "/mnt/backup"));
}
