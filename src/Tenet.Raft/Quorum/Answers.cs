namespace Tenet.Raft.Quorum;

/// <summary>The index that each voter has acknowledged.</summary>
internal interface IAcknowledgements
{
    /// <summary>The index that this voter has acknowledged, 0 if nothing is known of it.</summary>
    ulong Of(ulong voter);
}

/// <summary>The vote of each voter.</summary>
internal interface IBallots
{
    /// <summary>The voter's answer, or null while there is none.</summary>
    bool? Of(ulong voter);
}

/// <summary>The state of an election.</summary>
internal enum VoteResult
{
    /// <summary>It can still go either way.</summary>
    Pending,

    /// <summary>No quorum can be reached any more.</summary>
    Lost,

    /// <summary>A quorum agrees.</summary>
    Won,
}
