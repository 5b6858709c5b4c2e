using Tenet.Protocol.Errors;
using Tenet.Protocol.Versions;

namespace Tenet.Ctl.Migration;

/// <summary>What keeps a cluster from changing its program, whichever member is next.</summary>
internal static class ClusterRules
{
    private static readonly Version Oldest = OldestEtcd.Version;
    private static readonly Version Newest = new(3, 7);

    public static IEnumerable<Finding> Apply(MemberFacts[] members) =>
        [.. members.SelectMany(Health), .. members.SelectMany(Versions), .. Mixture(members), .. V2(members), .. Logins(members)];

    private static IEnumerable<Finding> Health(MemberFacts member)
    {
        if (member.Trouble is { } trouble)
            yield return trouble;
        else if (member.Pages is null)
            yield return new(Finding.Unknown, "no_pages", $"{member.Name} does not serve /metrics and /version at {member.Url}. Give its --listen-client-http-urls in --http-endpoints");
        foreach (string error in member.Status?.Errors.Where(static error => error != EtcdErrors.NoLeader.Message) ?? [])
        {
            yield return error.Contains("alarm:", StringComparison.Ordinal)
                ? new(Finding.Obstacle, "alarm", $"an alarm is raised ({error.Trim()}). Remove its cause, and run `tenetctl alarm disarm`")
                : new(Finding.Obstacle, "member_error", $"{member.Name} reports: {error}");
        }
    }

    private static IEnumerable<Finding> Versions(MemberFacts member)
    {
        if (member.IsDowngrading)
            yield return new(Finding.Obstacle, "downgrade", "a downgrade is under way. Finish it, or run `tenetctl downgrade cancel`");
        if (member is not { Status: { } status, Pages: { } pages })
            yield break;
        if (!pages.IsTenet && (member.EtcdRelease < Oldest || member.EtcdRelease > Newest))
            yield return new(Finding.Obstacle, "version", $"{member.Name} runs etcd {status.Version}. Bring it to a version from {Oldest} to {Newest} first, one minor version at a time");
        else if (pages.ClusterVersion < Oldest)
            yield return new(Finding.Obstacle, "cluster_version", $"the cluster version is not {Oldest} yet. It rises a few seconds after all members run that version");
    }

    private static IEnumerable<Finding> Mixture(MemberFacts[] members)
    {
        if (members.Any(static member => member.EtcdRelease == Oldest) && members.Any(static member => member.EtcdRelease == Newest))
            yield return new(Finding.Obstacle, "mixed_versions", $"etcd {Oldest} writes entries that crash etcd {Newest}. Replace the members of etcd {Newest} by Tenet first");
        if (members.Any(static member => member.Pages is { IsTenet: true }) && members.Any(static member => member.Pages is { IsTenet: false }))
            yield return new(Finding.Note, "mixed", "do not leave the cluster mixed for long: older patch versions of etcd apply a few requests differently (docs/migration.md)");
    }

    private static IEnumerable<Finding> Logins(MemberFacts[] members)
    {
        if (!members.Any(static member => member.Pages is { IsTenet: false, HasUsers: true }))
            yield break;
        yield return new(Finding.Note, "logins", "with passwords, Tenet needs a valid token for each new keep-alive call, and setting a password ends that user's streams. "
            + "Patroni 4.0, Node's etcd3 and dotnet-etcd can then lose a lease. Read \"Clients with passwords\" in docs/migration.md");
    }

    private static IEnumerable<Finding> V2(MemberFacts[] members)
    {
        if (members.Any(static member => member.Pages is { HasV2Keys: true }))
            yield return new(Finding.Obstacle, "v2_data", "the v2 store has keys, which Tenet would drop. Copy them to v3, and delete them");
        string serving = string.Join(", ", members.Where(static member => member.Pages is { ServesV2: true }).Select(static member => member.Name));
        if (serving.Length > 0)
        {
            yield return new(Finding.Obstacle, "v2_api", $"the v2 API is on at {serving}, and a v2 write in the log stops Tenet. "
                + "Remove --enable-v2, and restart each member of etcd once with --snapshot-count=1");
        }
        else if (members.Length > 0 && members.All(static member => member.EtcdRelease == Oldest))
        {
            yield return new(Finding.Note, "v2_hidden", "v2 data cannot be seen while the v2 API is off. If this cluster has ever used it, read \"v2 data\" in docs/migration.md");
        }
    }
}
