using System.Text;
using System.Text.Json.Nodes;

namespace Tenet.App.Kubernetes;

/// <summary>The Secrets of one release. No template renders them, and no installer may delete them.</summary>
internal sealed class SecretStore(KubernetesApi api, Dictionary<string, string> labels, TextWriter output)
{
    /// <summary>Earlier charts rendered the Secrets. Helm and Argo CD delete what a new chart does not render, unless the live object says this.</summary>
    private static readonly Dictionary<string, string> Kept = new()
    {
        ["helm.sh/resource-policy"] = "keep",
        ["argocd.argoproj.io/sync-options"] = "Prune=false,Delete=false",
        ["argocd.argoproj.io/compare-options"] = "IgnoreExtraneous",
    };

    /// <returns>Empty if the Secret has no such key.</returns>
    public static string Text(JsonNode secret, string key) => Encoding.UTF8.GetString(Convert.FromBase64String((string?)secret["data"]?[key] ?? ""));

    public Task<JsonNode?> FindAsync(string name) => api.GetAsync(ObjectKind.Secret, name, CancellationToken.None);

    /// <summary>Gets a Secret, and makes it if there is none. Callers that run at once get the same.</summary>
    public async Task<JsonNode> EnsureAsync(string name, Func<Dictionary<string, string>> make)
    {
        if (await FindAsync(name) is { } secret)
        {
            await AdoptAsync(name, secret);
            return secret;
        }

        output.WriteLine($"making the Secret {name}");
        Dictionary<string, string> files = make();
        JsonObject made = New(name);
        made["type"] = files.ContainsKey("tls.crt") ? "kubernetes.io/tls" : "Opaque";
        made["stringData"] = ObjectOf(files);
        return await api.CreateAsync(ObjectKind.Secret, made, CancellationToken.None);
    }

    /// <summary>Replaces some files of a Secret. It fails if the Secret has changed since it was read.</summary>
    public Task ReplaceAsync(JsonNode secret, Dictionary<string, string> files)
    {
        string name = (string)secret["metadata"]!["name"]!;
        output.WriteLine($"changing the Secret {name}");
        JsonObject condition = new() { ["resourceVersion"] = (string?)secret["metadata"]!["resourceVersion"] };
        return api.MergeAsync(ObjectKind.Secret, name, new JsonObject { ["metadata"] = condition, ["stringData"] = ObjectOf(files) }, CancellationToken.None);
    }

    /// <summary>Leaves a ConfigMap with the name of a Secret, by which its loss shows.</summary>
    public Task RememberAsync(string name)
    {
        JsonObject map = New(name);
        map["apiVersion"] = "v1";
        map["kind"] = "ConfigMap";
        map["data"] = new JsonObject { ["note"] = "While this exists, the Secret of the same name is not made again." };
        return api.ApplyAsync(ObjectKind.ConfigMap, name, map, CancellationToken.None);
    }

    public async Task<bool> IsRememberedAsync(string name) => await api.GetAsync(ObjectKind.ConfigMap, name, CancellationToken.None) is not null;

    private static JsonObject ObjectOf(IEnumerable<KeyValuePair<string, string>> texts) => new(texts.Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    private JsonObject New(string name) => new() { ["metadata"] = new JsonObject { ["name"] = name, ["labels"] = ObjectOf(labels), ["annotations"] = ObjectOf(Kept) } };

    private async Task AdoptAsync(string name, JsonNode secret)
    {
        JsonObject missing = ObjectOf(Kept.Where(pair => secret["metadata"]?["annotations"]?[pair.Key] is null));
        if (missing.Count > 0)
            await api.MergeAsync(ObjectKind.Secret, name, new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = missing } }, CancellationToken.None);
    }
}
