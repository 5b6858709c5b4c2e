using System.Text.Json.Nodes;

namespace Tenet.App.Kubernetes;

/// <summary>Finds what a person must settle before any Secret is made. It changes nothing.</summary>
/// <remarks>Each check reads its evidence before the object that is made first. So an installation that is under way does not look like a loss.</remarks>
internal sealed class ReleaseCheck(KubernetesApi api, SecretStore secrets, WantedSecrets wanted)
{
    /// <returns>Each problem with its remedy.</returns>
    public async Task<string[]> ProblemsAsync()
    {
        HashSet<string> mounted = await MountedSecretsAsync();
        List<string?> problems = [await OfVolumesAsync(), await OfArchiveKeyAsync(mounted)];
        foreach (WantedAuthority authority in wanted.Authorities)
            problems.Add(await OfAuthorityAsync(authority, mounted));
        return [.. problems.OfType<string>()];
    }

    private async Task<HashSet<string>> MountedSecretsAsync() =>
    [
        .. (await NumberedAsync(ObjectKind.Pod, wanted.StatefulSet))
            .Where(static pod => (string?)pod["status"]?["phase"] == "Running")
            .SelectMany(static pod => pod["spec"]?["volumes"]?.AsArray() ?? [])
            .Select(static volume => (string?)volume?["secret"]?["secretName"])
            .OfType<string>(),
    ];

    private async Task<string?> OfVolumesAsync()
    {
        if (wanted.Source.Length == 0)
            return null;
        List<JsonNode> claims = await NumberedAsync(ObjectKind.Claim, $"data-{wanted.StatefulSet}");
        if (await api.GetAsync(ObjectKind.StatefulSet, wanted.StatefulSet, CancellationToken.None) is not null)
            return null;
        if (wanted.Source == "volumes")
            return claims.Count > 0 ? null : $"There is no claim data-{wanted.StatefulSet}-0 to take over. Check takeOver.peerUrl.";
        return claims.Count == 0 ? null : $"A restore needs empty volumes, and the claim {claims[0]["metadata"]?["name"]} exists. Delete the old cluster's claims first.";
    }

    private async Task<string?> OfArchiveKeyAsync(HashSet<string> mounted)
    {
        string name = wanted.ArchiveKey;
        if (name.Length == 0)
            return null;
        bool wasMade = mounted.Contains(name) || await secrets.IsRememberedAsync(name);
        if (await secrets.FindAsync(name) is not null)
            return null;
        if (wanted.Source == "archive")
            return "A restore needs the key of the archive. Put it into a Secret as `backup.keys`, and name that in archive.keySecret.";
        if (!wasMade)
            return null;
        return $"The Secret {name} is lost, and a new key would not open the archive. Put it back: a running member has /etc/tenet/archive-key/backup.keys. " +
            $"For a new key and an empty archive, uninstall, and delete the ConfigMap {name}.";
    }

    private async Task<string?> OfAuthorityAsync(WantedAuthority authority, HashSet<string> mounted)
    {
        string[] issued = [.. authority.Certificates.Select(static certificate => certificate.Secret)];
        List<string> trusted = [];
        foreach (string name in issued)
        {
            if (await secrets.FindAsync(name) is { } secret)
                trusted.Add(SecretStore.Text(secret, "ca.crt"));
        }

        string advice = $"Put it back, or set tls.generate=false to keep the certificates as they are. For a new CA, uninstall, and delete the Secrets {string.Join(' ', issued)}.";
        if (await secrets.FindAsync(authority.Secret) is not { } ca)
            return trusted.Count > 0 || mounted.Overlaps(issued) ? $"The Secret {authority.Secret} is lost, and a new CA would lock out those who trust it. {advice}" : null;
        string own = SecretStore.Text(ca, "tls.crt").Trim();
        return trusted.All(bundle => bundle.Contains(own, StringComparison.Ordinal)) ? null : $"The Secret {authority.Secret} does not have the CA of its certificates. {advice}";
    }

    /// <summary>Asks by name, because the right to list would show the objects of others.</summary>
    private async Task<List<JsonNode>> NumberedAsync(ObjectKind kind, string prefix)
    {
        List<JsonNode> found = [];
        for (int number = 0; number < ChartPlan.LargestSize; number++)
        {
            if (await api.GetAsync(kind, $"{prefix}-{number}", CancellationToken.None) is { } one)
                found.Add(one);
        }

        return found;
    }
}
