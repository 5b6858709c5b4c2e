using Tenet.Foundation.Files;

namespace Tenet.Server;

/// <summary>What tells a member's data from that of a cluster with the same IDs (docs/spec/histories.md). Immutable.</summary>
internal sealed class History
{
    public static History Unknown { get; } = new();

    public static History Read(IFileSystem files, string memberDirectory) => Unknown;

    public static string ForkAdvice(MemberOptions options) =>
        "the other members have another history with the same cluster ID: the cluster was founded or restored again without this member's data. "
        + "To go back to this data, stop the others, and start them with their earlier disks or this member with --force-new-cluster. "
        + $"To go on with theirs, move {options.MemberDirectory} elsewhere and start this member again; if they were restored, first restore it in the same way";

    /// <summary>False also if it cannot tell.</summary>
    public bool IsForkOf(History other) => this != Unknown && other != Unknown && this != other;
}
