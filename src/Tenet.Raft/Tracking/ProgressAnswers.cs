using Tenet.Raft.Quorum;

namespace Tenet.Raft.Tracking;

/// <summary>Acknowledged log indexes.</summary>
internal readonly struct MatchIndexes(ProgressMap members) : IAcknowledgements
{
    /// <inheritdoc/>
    public ulong Of(ulong voter) => members.TryGet(voter, out Progress? progress) ? progress.Match : 0;
}

/// <summary>Acknowledged read requests.</summary>
internal readonly struct ReadPositions(ProgressMap members) : IAcknowledgements
{
    /// <inheritdoc/>
    public ulong Of(ulong voter) => members.TryGet(voter, out Progress? progress) ? progress.ReadPosition : 0;
}

/// <summary>The members that have sent a message recently, counted like votes.</summary>
internal readonly struct RecentActivity(ProgressMap members) : IBallots
{
    /// <inheritdoc/>
    public bool? Of(ulong voter) => members.TryGet(voter, out Progress? progress) && !progress.IsLearner ? progress.RecentActive : null;
}
