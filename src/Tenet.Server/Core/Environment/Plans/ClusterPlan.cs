using Tenet.State.Members;

namespace Tenet.Server.Plans;

/// <summary>What a cluster should be. Members and users that it does not mention are left alone.</summary>
/// <param name="Members">The voters and the standbys. Only the first one founds or restores the cluster.</param>
internal sealed record ClusterPlan(IReadOnlyList<PlannedMember> Members)
{
    /// <summary>The peer URLs at which no member should be.</summary>
    public IReadOnlyList<string> SurplusUrls { get; init; } = [];

    /// <summary>True if one of <see cref="Members"/> that was removed joins again, without its old data. Otherwise it stops, as in etcd.</summary>
    public bool TakesBackRemoved { get; init; } = true;

    /// <summary>Null leaves users and authentication alone. Otherwise authentication is turned on. The user root is made even if it is not listed.</summary>
    public IReadOnlyList<PlannedUser>? Users { get; init; }

    /// <summary>Null unless a person has asked for a restore.</summary>
    public RestoreRequest? Restore { get; init; }

    /// <summary>Null if the cluster may begin empty. Otherwise the members wait with this text, unless they can join or restore.</summary>
    public string? ReasonNotToFound { get; init; }

    public bool IsSurplus(ClusterMember member) => member.PeerUrls.Intersect(SurplusUrls).Any();
}

/// <summary>A member of a plan. Its peer URL identifies it.</summary>
internal sealed record PlannedMember(string Name, string PeerUrl)
{
    /// <summary>True if it stays a learner.</summary>
    public bool IsStandby { get; init; }

    public bool Is(ClusterMember member) => member.PeerUrls.Contains(PeerUrl);
}

/// <param name="Name">The user root gets the role root, whatever its permissions.</param>
/// <param name="Password">Null to log in by certificate. An existing user then keeps its password.</param>
/// <param name="Permissions">What it may do.</param>
internal sealed record PlannedUser(string Name, string? Password, IReadOnlyList<PlannedPermission> Permissions);

/// <summary>Access to the keys with a prefix.</summary>
internal sealed record PlannedPermission(string Prefix, bool Reads, bool Writes);
