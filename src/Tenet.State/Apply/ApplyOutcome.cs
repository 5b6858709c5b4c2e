using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.State.Mvcc;

namespace Tenet.State.Apply;

/// <summary>Actions that an entry requires of the member, besides responding.</summary>
[Flags]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ApplyEffects
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>
    /// The write was executed although it exceeds the quota: propose the NOSPACE alarm for this member before responding.
    /// </summary>
    NoSpaceAlarmDue = 1,

    /// <summary>An alarm was raised or cleared.</summary>
    AlarmsChanged = 2,

    /// <summary>The cluster version has been set.</summary>
    ClusterVersionSet = 4,

    /// <summary>
    /// The cluster version was lowered: take a Raft snapshot soon, so that an older version does not have to replay entries that it does
    /// not know.
    /// </summary>
    ClusterVersionLowered = 8,

    /// <summary>A compaction was accepted: its loop has work to do.</summary>
    CompactionStarted = 16,
}

/// <summary>The result of an entry's request: a response, an error, or neither if no client waits for it.</summary>
/// <param name="Response">The response. Its header, if there is one, contains only the revision.</param>
/// <param name="Error">The refusal. The request has changed nothing then.</param>
/// <param name="Effects">The required actions.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ApplyOutcome(IMessage? Response = null, EtcdError? Error = null, ApplyEffects Effects = ApplyEffects.None)
{
    /// <summary>The records that <see cref="Response"/> still lacks; null if it is complete. Whoever gets the outcome disposes it.</summary>
    internal PendingAnswer? Pending { get; init; }
}
