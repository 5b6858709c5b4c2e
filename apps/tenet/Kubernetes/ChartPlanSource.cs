using System.Text.Json;
using System.Text.Json.Nodes;
using Tenet.Foundation.Text;
using Tenet.Offline.Plans;
using Tenet.Server.Plans;

namespace Tenet.App.Kubernetes;

/// <summary>
/// Reads the plan that the chart has rendered, and keeps the mark (docs/spec/chart.md). It asks the API server, because a mounted ConfigMap lags by a minute.
/// The StatefulSet's own size means nothing here, so <c>kubectl scale</c> changes no membership.
/// </summary>
internal sealed class ChartPlanSource(KubernetesApi api, PlannedMember self, bool requiresAuthentication, TimeProvider clock) : IPlanSource
{
    private const string Version = "1";

    /// <summary>Each password takes a call. They are read again after this time, and when the plan changes.</summary>
    private static readonly TimeSpan PasswordsLast = TimeSpan.FromSeconds(10);

    private readonly string _set = self.Name[..Math.Max(0, self.Name.LastIndexOf('-'))];
    private volatile KnownUsers? _known;

    public bool RequiresAuthentication => requiresAuthentication;

    /// <summary>See <see cref="ChartUpkeep"/>.</summary>
    public bool IsNewInstallation { get; init; }

    public string AdviceAfterLoss =>
        "To restore it, set the chart's values restore.enabled=true and restore.replaces to its ID. " +
        $"To begin with no data, delete the ConfigMap {MarkName} if there is one, and name an empty archive";

    public string AdviceToRestoreArchive => "follow 'Restore' in the chart's manual, which uses the values restore.enabled and restore.replaces";

    private string PlanName => $"{_set}-plan";

    private string MarkName => $"{_set}-founded";

    public async Task<ClusterPlan> ReadAsync(CancellationToken cancellation)
    {
        JsonNode data = await DataAsync(PlanName, cancellation) ?? throw new IOException($"the ConfigMap {PlanName} is missing: apply the chart again");
        string text = (string?)data["plan"] ?? "";
        ChartPlan plan = Parse(text);
        PlannedMember[] pods = [.. Enumerable.Range(0, ChartPlan.LargestSize).Select(Pod)];
        return new ClusterPlan(pods[..plan.Size])
        {
            SurplusUrls = [.. pods[plan.Size..].Select(static pod => pod.PeerUrl)],
            Users = plan.Users is null ? null : await UsersAsync(text, plan.Users, cancellation),
            Restore = plan.Restore is null ? null : RequestOf(plan.Restore),
            ReasonNotToFound = plan.TakesOver ? $"the claims data-{_set}-N were to be taken over, but have no data. Check takeOver.peerUrl, or restore the cluster" : null,
        };
    }

    public async Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) =>
        await DataAsync(MarkName, cancellation) is { } data ? new FoundingMark(IdIn(MarkName, (string?)data["cluster"]), (string?)data["token"] ?? "") : null;

    /// <summary>The StatefulSet owns the mark. So the mark outlives pods and volumes, and goes with the release.</summary>
    public async Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation)
    {
        JsonNode set = await api.GetAsync(ObjectKind.StatefulSet, _set, cancellation) ?? throw new IOException($"the StatefulSet {_set} is gone");
        JsonObject owner = new() { ["apiVersion"] = "apps/v1", ["kind"] = "StatefulSet", ["name"] = _set, ["uid"] = (string?)set["metadata"]?["uid"] };
        JsonObject map = new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ConfigMap",
            ["metadata"] = new JsonObject { ["name"] = MarkName, ["ownerReferences"] = new JsonArray(owner) },
            ["data"] = new JsonObject { ["version"] = Version, ["cluster"] = HexId.Text(mark.ClusterId), ["token"] = mark.Token, ["upkeep"] = IsNewInstallation ? "auto" : "off" },
        };
        await api.ApplyAsync(ObjectKind.ConfigMap, MarkName, map, cancellation);
    }

    private static ulong IdIn(string map, string? text) =>
        HexId.TryParse(text, out ulong id) ? id : throw new IOException($"the ConfigMap {map} has \"{text}\" in place of a cluster ID");

    private static PlannedPermission PermissionOf(ChartPermission permission) =>
        new(permission.Prefix, permission.Access is "read" or "readwrite", permission.Access is "write" or "readwrite");

    private PlannedMember Pod(int number) => new($"{_set}-{number}", self.PeerUrl.Replace($"//{self.Name}.", $"//{_set}-{number}.", StringComparison.Ordinal));

    private async Task<JsonNode?> DataAsync(string name, CancellationToken cancellation)
    {
        if (await api.GetAsync(ObjectKind.ConfigMap, name, cancellation) is not { } map)
            return null;
        if ((string?)map["data"]?["version"] != Version)
            throw new IOException($"the ConfigMap {name} is not of version {Version}: use the image of the chart's release");
        return map["data"];
    }

    private ChartPlan Parse(string text)
    {
        try
        {
            ChartPlan? plan = JsonSerializer.Deserialize(text, ChartDocuments.Default.ChartPlan);
            return plan is { Size: >= 1 and <= ChartPlan.LargestSize } ? plan : throw new JsonException($"The size must be from 1 to {ChartPlan.LargestSize}.");
        }
        catch (JsonException failure)
        {
            throw new IOException($"the ConfigMap {PlanName} is damaged, so apply the chart again. {failure.Message}", failure);
        }
    }

    private RestoreRequest RequestOf(ChartRestore restore)
    {
        ulong replaces = restore.Replaces.Length == 0 ? 0 : IdIn(PlanName, restore.Replaces);
        return restore.Snapshot.Length == 0 ? new ArchiveRequest(restore.Time, replaces) : new SnapshotRequest(restore.Snapshot, restore.BumpRevision == 0 ? null : restore.BumpRevision, replaces);
    }

    private async Task<IReadOnlyList<PlannedUser>> UsersAsync(string plan, ChartUser[] listed, CancellationToken cancellation)
    {
        if (_known is { } known && known.Plan == plan && clock.GetElapsedTime(known.ReadAt) < PasswordsLast)
            return known.Users;
        List<PlannedUser> users = [];
        foreach (ChartUser user in listed)
        {
            string? password = user.Password is null ? null : await PasswordAsync(user.Password, cancellation);
            users.Add(new PlannedUser(user.Name, password, [.. user.Permissions.Select(PermissionOf)]));
        }

        _known = new KnownUsers(plan, users, clock.GetTimestamp());
        return users;
    }

    private async Task<string> PasswordAsync(SecretKey place, CancellationToken cancellation)
    {
        JsonNode secret = await api.GetAsync(ObjectKind.Secret, place.Secret, cancellation) ?? throw new IOException($"the Secret {place.Secret} is missing");
        string password = SecretStore.Text(secret, place.Key);
        return password.Length > 0 ? password : throw new IOException($"the Secret {place.Secret} has no password under the key {place.Key}");
    }

    private sealed record KnownUsers(string Plan, IReadOnlyList<PlannedUser> Users, long ReadAt);
}
