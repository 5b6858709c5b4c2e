using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.State.Members;

namespace Tenet.Server.Startup;

/// <summary>All that <see cref="FoundingDecision"/> knows.</summary>
/// <param name="Plan">What the cluster should be.</param>
/// <param name="OwnUrls">This member's peer URLs.</param>
/// <param name="Peers">The answers of the others.</param>
internal sealed record FoundingFacts(ClusterPlan Plan, IReadOnlyList<string> OwnUrls, PeerSurvey Peers)
{
    /// <summary>True if the directory has data with which this member cannot run: that of a removed ID, or a database without a log.</summary>
    public bool HasRemains { get; init; }

    /// <summary>The ID that this member had until it was removed; otherwise 0.</summary>
    public ulong RemovedId { get; init; }

    /// <summary>Null until the archive and the mark were read.</summary>
    public PastClusters? Past { get; init; }

    public string AdviceAfterLoss { get; init; } = "";
}

/// <summary>What the archive and the mark say about earlier clusters.</summary>
internal sealed record PastClusters
{
    /// <summary>Why one of them could not be read; null if both were.</summary>
    public string? Unknown { get; init; }

    /// <summary>The archive's clusters that nothing has replaced; none if it is empty, or if there is no archive.</summary>
    public IReadOnlyList<string> Archived { get; init; } = [];

    /// <summary>The cluster that is marked as founded; 0 if none is.</summary>
    public ulong Marked { get; init; }

    public MarkOrigin Origin { get; init; }
}

/// <summary>Says whether this member has written the mark, and was interrupted before it had any data.</summary>
internal enum MarkOrigin
{
    /// <summary>The marked cluster may have served.</summary>
    Other,

    OwnFounding,

    /// <summary>The mark may have replaced that of a lost cluster, so it forbids an empty one.</summary>
    OwnRestore,
}

/// <summary>What a member without usable data does next.</summary>
internal abstract record FoundingStep
{
    /// <summary>It begins as this member, which has never run.</summary>
    public sealed record Join(ClusterMember Place, PeerStanding Cluster) : FoundingStep;

    /// <summary>It has run as this member, and lost its data. The healing takes over.</summary>
    public sealed record Heal(ClusterMember Place, PeerStanding Cluster) : FoundingStep;

    /// <summary>It reads the archive and the mark, and decides again.</summary>
    public sealed record ReadPast : FoundingStep;

    public sealed record Restore(RestoreRequest Request) : FoundingStep;

    public sealed record Found : FoundingStep;

    public sealed record Wait(string Reason) : FoundingStep;
}
