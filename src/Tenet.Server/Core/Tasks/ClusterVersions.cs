using System.Globalization;
using Tenet.Protocol.Versions;
using Tenet.State.Members;

namespace Tenet.Server.Tasks;

/// <summary>The rules by which a leader chooses the cluster version (docs/spec/consensus.md, 7.2 and 7.4). Versions here are major.minor.0.</summary>
/// <remarks>
/// <para>
/// A cluster begins at 3.5.0, the oldest version that Tenet shares a cluster with, and a Tenet leader raises the version above that only if the
/// operator wants it. An entry, record or snapshot that a newer version allows would stop a 3.5 member permanently, even one that gets this member's
/// directory years later.
/// </para>
/// <para>
/// A cluster that came with a newer version keeps it, and can be downgraded one minor version at a time, to 3.5.0 at the lowest: a 3.5 member exits
/// when it learns of an older one, and the file formats of 3.5 and 3.4 differ.
/// </para>
/// </remarks>
internal static class ClusterVersions
{
    /// <summary>The version that a leader chooses while it cannot reach all members, as etcd does. It says nothing about them.</summary>
    public static readonly Version Provisional = new(3, 0, 0);

    /// <summary>What a new cluster begins with, and the lowest that a downgrade may lead to.</summary>
    public static readonly Version First = Minor(OldestEtcd.Version);

    /// <summary>From here on members may have different limits for learners.</summary>
    public static readonly Version CountsLearnersByOption = new(3, 6, 0);

    private static readonly Version Own = Version.Parse(MemberOptions.ServerVersion);

    /// <summary>True until a cluster version shows that no member is too old.</summary>
    public static bool MayHaveOldMembers(Version? inForce) => inForce is null || OldestEtcd.IsOlder(inForce);

    /// <summary>The refusal of a member that has found an etcd which its entries would end.</summary>
    public static MemberStartException Beside(ClusterMember old, Version version) => new(
        $"the member at {string.Join(',', old.PeerUrls)} runs etcd {version}. {OldestEtcd.Advice}. This member has proposed nothing: start etcd in its place");

    /// <summary>Whether an operator may ask for this cluster version.</summary>
    public static bool CanBeWanted(Version version) => Minor(version) >= First && Minor(version) <= Own;

    /// <summary>
    /// The server version that this member reports to leaders. Every leader, etcd's too, stays at or below the lowest of these, so reporting the
    /// wanted version holds the cluster there. It is never below the version in force: etcd would then refuse to downgrade.
    /// </summary>
    public static Version Announced(ClusterView cluster, Version? wanted)
    {
        if (wanted is null)
            return Own;
        Version held = Higher(wanted, cluster.ClusterVersion ?? wanted);
        return held < Minor(Own) ? held : Own;
    }

    /// <summary>Whether <see cref="Decide"/> could give anything but null, so that the members have to be asked.</summary>
    public static bool MayChange(ClusterView cluster, Version? wanted) =>
        cluster.ClusterVersion is not { } version || version < (wanted ?? First) || cluster.Downgrade.Enabled;

    /// <param name="cluster">The version in force and the downgrade under way.</param>
    /// <param name="lowest">The lowest version that any member announces; null if one of them could not be asked.</param>
    /// <param name="wanted">The version that the operator wants, if any.</param>
    /// <returns>The version to be put in force; null to leave it as it is.</returns>
    public static Version? Decide(ClusterView cluster, Version? lowest, Version? wanted)
    {
        if (lowest is null || OldestEtcd.IsOlder(lowest))
            return cluster.ClusterVersion is null ? Provisional : null;
        Version highest = Lower(Minor(lowest), wanted ?? First);
        if (cluster.ClusterVersion is not { } version)
            return highest;
        if (!cluster.Downgrade.Enabled)
            return highest.Major == version.Major && highest > version ? highest : null;
        return Parse(cluster.Downgrade.TargetVersion) is { } target && MayDowngrade(version, target) && lowest >= version ? target : null;
    }

    /// <summary>Whether a cluster of this version may be brought down to the target.</summary>
    public static bool MayDowngrade(Version version, Version target) => target >= First && IsOneBelow(target, version);

    /// <summary>The cluster version that corresponds to a server version.</summary>
    public static Version Minor(Version version) => new(version.Major, version.Minor, 0);

    /// <summary>Reads <c>3.6</c> or <c>3.6.1</c>, also with a suffix as in <c>3.6.0-rc.1</c>; the patch does not count. Null if it is neither.</summary>
    public static Version? Parse(string text)
    {
        string core = text.Split('+')[0];
        int suffix = core.IndexOf('-');
        string[] parts = (suffix < 0 ? core : core[..suffix]).Split('.');
        if (parts.Length != 3 && (parts.Length != 2 || core.Length != text.Length || suffix >= 0))
            return null;
        int[] numbers = new int[parts.Length];
        for (int i = 0; i < parts.Length; i++)
        {
            if (!int.TryParse(parts[i], NumberStyles.None, CultureInfo.InvariantCulture, out numbers[i]))
                return null;
        }

        return new Version(numbers[0], numbers[1], 0);
    }

    private static bool IsOneBelow(Version target, Version version) => target.Major == version.Major && target.Minor == version.Minor - 1;

    private static Version Lower(Version one, Version other) => one < other ? one : other;

    private static Version Higher(Version one, Version other) => one > other ? one : other;
}
