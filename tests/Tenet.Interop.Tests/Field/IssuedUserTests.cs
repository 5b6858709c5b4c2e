using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Setup;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Field;

/// <summary>Follows docs/operations/kube-apiserver.md.</summary>
[Collection(nameof(FieldTests))]
[Trait("Run", "Long")]
public sealed class IssuedUserTests
{
    private const string Page = "docs/operations/kube-apiserver.md";

    [KubernetesFact]
    public Task With_the_role_root_kube_apiserver_compacts() => ServesAndIsCompactedAsync(isRoot: true, "--etcd-compaction-interval=2s");

    [KubernetesFact]
    public Task Without_it_nothing_is_denied_and_the_cluster_compacts() =>
        ServesAndIsCompactedAsync(isRoot: false, ShippedFiles.Blocks(Page, "Without root", "text")[0].Trim(), "--auto-compaction-retention=5s");

    /// <summary>kube-apiserver has the Go client of etcd 3.6. It is given a standby too, to show how that client takes a learner's refusals.</summary>
    private static async Task ServesAndIsCompactedAsync(bool isRoot, string flag, params string[] settings)
    {
        await using Installed voter = new("n1");
        await using Installed standby = new("far");
        await using Site site = new();
        await standby.ServeAsync("join", await voter.ServeAsync(["init", "--audit-log", voter["audit.log"], .. settings]), "--standby", "--audit-log", standby["audit.log"]);
        string[][] commands = [.. ShippedFiles.Blocks(Page, "The user", "sh")[0].Trim().Split('\n').Select(static line => line.Split(' ')[1..])];
        JsonNode issued = JsonNode.Parse(await voter.ControlAsync([.. commands[0], "--output", site["kubernetes"], "-w", "json"]))!;
        if (isRoot)
            await voter.ControlAsync(commands[1]);
        string flags = ShippedFiles.Blocks(Page, "The flags", "text")[0]
            .Replace("ENDPOINTS", $"{issued["endpoints"]},{standby.Url}", StringComparison.Ordinal)
            .Replace("=kubernetes/", $"={site["kubernetes"]}/", StringComparison.Ordinal);

        ApiServer server = new(site);
        await server.StartAsync([.. flags.Trim().Split('\n'), flag]);
        for (int i = 0; i < 6; i++)
            await Tool.OutputAsync(ApiServer.Kubectl, [.. server.KubectlFlags, "create", "namespace", $"shop{i}"]);
        long revision = (long)JsonNode.Parse(await voter.ControlAsync("get", "/registry/namespaces/shop5", "-w", "json"))!["kvs"]![0]!["mod_revision"]!;
        await Eventually.TrueAsync(
            "it has compacted", async _ => (await voter.TryControlAsync("get", "any", $"--rev={revision}")).Errors.Contains("has been compacted", StringComparison.Ordinal));

        Assert.DoesNotContain("\"denied\"", await File.ReadAllTextAsync(voter["audit.log"]));
        Assert.Contains("rpc not supported for learner", await File.ReadAllTextAsync(standby["audit.log"]));
    }
}
