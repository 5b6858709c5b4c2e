using Tenet.Ctl.Members;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Migration;

/// <summary>What is known of a member. Null means that it did not tell.</summary>
internal sealed record MemberFacts(Member Member)
{
    public string Name => ClusterSurvey.NameOf(Member);

    /// <summary>Where it answers; empty if nowhere.</summary>
    public string Url { get; init; } = "";

    public StatusResponse? Status { get; init; }

    public PageFacts? Pages { get; init; }

    /// <summary>Why it does not count as healthy; null if it does.</summary>
    public Finding? Trouble { get; init; }

    public bool IsDowngrading { get; init; }

    public bool IsLeader => Status?.Leader == Member.ID;

    /// <summary>Major and minor version, if it is etcd.</summary>
    public Version? EtcdRelease => Pages is { IsTenet: false } ? ReleaseOf(Status?.Version) : null;

    public static Version? ReleaseOf(string? version) =>
        version?.Split('.') is [var major, var minor, ..] && Version.TryParse($"{major}.{minor}", out Version? release) ? release : null;
}
