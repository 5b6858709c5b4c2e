using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Field;

/// <summary>The console's and tenetctl's reading of what kube-apiserver stores, compared with that server's own JSON.</summary>
[Collection(nameof(FieldTests))]
public sealed class KubernetesObjectTests(ITestOutputHelper output)
{
    private const string Node = "node";

    /// <summary>These are stored in an older version than kubectl asks for, so the server is asked for that version.</summary>
    private static readonly Dictionary<string, string> StoredAs = new()
    {
        ["deviceclasses.resource.k8s.io"] = "deviceclasses.v1beta2.resource.k8s.io",
        ["resourceclaims.resource.k8s.io"] = "resourceclaims.v1beta2.resource.k8s.io",
        ["resourceclaimtemplates.resource.k8s.io"] = "resourceclaimtemplates.v1beta2.resource.k8s.io",
        ["resourceslices.resource.k8s.io"] = "resourceslices.v1beta2.resource.k8s.io",
        ["volumeattributesclasses.storage.k8s.io"] = "volumeattributesclasses.v1beta1.storage.k8s.io",
    };

    /// <summary>The first is not stored, and the others are stored in a version that these names do not serve.</summary>
    private static readonly string[] NotCompared = ["componentstatuses", "events.events.k8s.io", "customresourcedefinitions.apiextensions.k8s.io"];

    [KubernetesFact(Node)]
    [Trait("Run", "Long")]
    public async Task The_console_reads_each_kind_as_the_API_server_does()
    {
        await using Site site = new();
        await using ServerProcess member = await ServerProcess.StartAsync(Binaries.Built("tenet"), site["data"]);
        ApiServer server = new(site);
        await server.StartAsync($"--etcd-servers=http://{member.Endpoint}", "--runtime-config=resource.k8s.io/v1beta2=true,storage.k8s.io/v1beta1=true");

        // This is repeated until the server knows the custom resource.
        await server.KubectlAsync("apply", "--validate=false", $"--filename={Path.Combine(SourceTree.Root, "tests/Tenet.Interop.Tests/Field/kubernetes-objects.yaml")}");
        // Otherwise the server fills in this default when it reads.
        await server.KubectlAsync("patch", "pvc/data", "--namespace=shop", "--subresource=status", """--patch={"status":{"phase":"Bound"}}""");

        string[] resources = (await server.KubectlAsync("api-resources", "--verbs=list", "--output=name")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        string asked = string.Join(',', resources.Except(NotCompared).Select(static name => StoredAs.GetValueOrDefault(name, name)));
        JsonNode served = JsonNode.Parse(await server.KubectlAsync("get", asked, "--all-namespaces", "--show-managed-fields", "--output=json"))!;
        JsonNode stored = JsonNode.Parse(await Tool.OutputAsync(Binaries.Etcdctl, $"--endpoints={member.Endpoint}", "get", "--prefix", "/registry/", "--write-out=json"))!;
        Dictionary<string, string> values = stored["kvs"]!.AsArray().ToDictionary(static kv => kv!["mod_revision"]!.ToString(), static kv => (string)kv!["value"]!);

        string pairs = Directory.CreateDirectory(site["pairs"]).FullName;
        foreach (JsonNode item in served["items"]!.AsArray().OfType<JsonNode>())
        {
            // The server may have renewed its own lease since.
            string revision = (string)item["metadata"]!["resourceVersion"]!;
            if (!values.TryGetValue(revision, out string? value))
                continue;
            await File.WriteAllBytesAsync(Path.Combine(pairs, $"{item["kind"]}-{revision}.pb"), Convert.FromBase64String(value));
            await File.WriteAllTextAsync(Path.Combine(pairs, $"{item["kind"]}-{revision}.json"), item.ToJsonString());
        }

        string said = await Tool.OutputAsync(Node, Path.Combine(SourceTree.Root, "tests/Tenet.Console.Tests/Modules/kubernetes-pairs.mjs"), pairs);
        output.WriteLine(said);
        Assert.InRange(int.Parse(Regex.Match(said, @"of (\d+) kinds").Groups[1].Value, CultureInfo.InvariantCulture), 55, 100);
        Ctl.Tests.Values.KubernetesPairs.AssertEqual(pairs);
    }
}
