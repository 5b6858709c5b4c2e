using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Field;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Helm;

/// <summary>
/// Does for one namespace what Kubernetes' controllers do: it keeps the pods and claims of the StatefulSet, updates the pods one at a time, runs Jobs, and writes
/// the status that helm waits for.
/// </summary>
internal sealed class Controllers(ApiServer server, Kubelet kubelet, string inNamespace)
{
    private const string TemplateHash = "template-hash";

    private readonly ConcurrentDictionary<string, string> _statuses = new();

    /// <summary>Works until a task has ended.</summary>
    public async Task RunUntilAsync(Task done)
    {
        while (!done.IsCompleted)
            await Task.WhenAll(StepAsync(), Task.Delay(500));
    }

    public async Task StepAsync()
    {
        string listed = await KubectlAsync("", "get", "services,statefulsets,poddisruptionbudgets,jobs,pods,persistentvolumeclaims,secrets", "--output=json");
        ILookup<string, JsonNode> objects = JsonNode.Parse(listed)!["items"].Items().ToLookup(static one => one["kind"].Text());
        JsonNode? set = objects["StatefulSet"].SingleOrDefault();
        JsonNode[] jobs = [.. objects["Job"].Where(static job => job["status"]!["completionTime"] is null)];
        await kubelet.NameJobsAsync(
            from service in objects["Service"]
            where jobs.Any(job => Selects(service, job["spec"]!["template"]!))
            select $"{service.Name()}.{inNamespace}.svc");
        await kubelet.RunAsync([.. objects["Pod"], .. jobs], [.. objects["PersistentVolumeClaim"], .. objects["Secret"]]);

        foreach (JsonNode job in jobs.Where(kubelet.HasSucceeded))
            await CompleteAsync(job);
        foreach (JsonNode budget in objects["PodDisruptionBudget"])
            await SetStatusAsync(budget, []);
        int replicas = (int?)set?["spec"]!["replicas"] ?? 0;
        string[] wanted = [.. Enumerable.Range(0, replicas).Select(number => $"{set!.Name()}-{number}")];
        foreach (JsonNode pod in objects["Pod"].Where(pod => !wanted.Contains(pod.Name())))
            await KubectlAsync("", "delete", "pod", pod.Name());
        foreach (string name in wanted.Except(objects["Pod"].Select(static pod => pod.Name())))
            await CreatePodAsync(set!, name, objects["PersistentVolumeClaim"]);
        if (set is not null)
            await UpdateAsync(set, [.. objects["Pod"]], replicas);
    }

    private static bool Selects(JsonNode service, JsonNode pod) => service["spec"]!["selector"]!.AsObject().All(label => pod["metadata"]!["labels"]![label.Key].Text() == label.Value.Text());

    private static string HashOf(JsonNode set) => $"{set["spec"]!["template"]!.ToJsonString().GetHashCode(StringComparison.Ordinal):x}";

    private async Task CreatePodAsync(JsonNode set, string name, IEnumerable<JsonNode> claims)
    {
        JsonNode claim = Assert.Single(set["spec"]!["volumeClaimTemplates"].Items()).DeepClone();
        JsonNode pod = set["spec"]!["template"]!.DeepClone();
        (string volume, string claimName) = (claim.Name(), $"{claim.Name()}-{name}");
        claim["metadata"] = new JsonObject { ["name"] = claimName, ["labels"] = set["spec"]!["selector"]!["matchLabels"]!.DeepClone() };
        if (!claims.Any(existing => existing.Name() == claimName))
            await KubectlAsync(claim.ToJsonString(), "create", "--validate=false", "--filename=-");

        (pod["apiVersion"], pod["kind"]) = ("v1", "Pod");
        pod["metadata"]!["name"] = name;
        pod["metadata"]!["labels"]![TemplateHash] = HashOf(set);
        pod["spec"]!["volumes"]!.AsArray().Add(new JsonObject { ["name"] = volume, ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = claimName } });
        await KubectlAsync(pod.ToJsonString(), "create", "--validate=false", "--filename=-");
    }

    /// <summary>As Kubernetes does, this replaces the highest old pod as soon as the pods above it are ready, whatever the state of those below.</summary>
    private async Task UpdateAsync(JsonNode set, JsonNode[] pods, int replicas)
    {
        bool[] ready = await Task.WhenAll(pods.Select(kubelet.IsReadyAsync));
        bool[] updated = [.. pods.Select(pod => pod["metadata"]!["labels"]![TemplateHash].Text() == HashOf(set))];
        int highestOld = Array.LastIndexOf(updated, false);
        if (highestOld >= 0 && pods.Length == replicas && ready.Skip(highestOld + 1).All(static isReady => isReady))
            await KubectlAsync("", "delete", "pod", pods[highestOld].Name());

        int current = updated.Count(static isUpdated => isUpdated);
        await SetStatusAsync(set, new JsonObject
        {
            ["replicas"] = pods.Length,
            ["readyReplicas"] = ready.Count(static isReady => isReady),
            ["currentReplicas"] = current,
            ["updatedReplicas"] = current,
        });
    }

    private Task CompleteAsync(JsonNode job)
    {
        string now = job["metadata"]!["creationTimestamp"].Text();
        JsonArray conditions = [.. ((string[])["SuccessCriteriaMet", "Complete"]).Select(static type => new JsonObject { ["type"] = type, ["status"] = "True" })];
        return SetStatusAsync(job, new JsonObject { ["startTime"] = now, ["completionTime"] = now, ["succeeded"] = 1, ["conditions"] = conditions });
    }

    private async Task SetStatusAsync(JsonNode owner, JsonObject status)
    {
        if (owner["kind"].Text() != "Job")
            status["observedGeneration"] = owner["metadata"]!["generation"]!.DeepClone();
        string patch = new JsonObject { ["status"] = status }.ToJsonString();
        if (_statuses.GetValueOrDefault(owner.Id()) != patch)
            await KubectlAsync("", "patch", owner["kind"].Text(), owner.Name(), "--subresource=status", "--type=merge", $"--patch={patch}");
        _statuses[owner.Id()] = patch;
    }

    /// <summary>helm may have deleted an object since it was listed.</summary>
    private async Task<string> KubectlAsync(string input, params string[] words)
    {
        ToolResult result = await Tool.RunAsync(ApiServer.Kubectl, [.. server.KubectlFlags, $"--namespace={inNamespace}", .. words], input);
        return result.Errors.Contains("(NotFound)", StringComparison.Ordinal) ? "" : Host.Succeeded(result, words);
    }
}

internal static class KubernetesObject
{
    public static string Name(this JsonNode node) => node["metadata"]!["name"].Text();

    public static string Id(this JsonNode node) => node["metadata"]!["uid"].Text();
}
