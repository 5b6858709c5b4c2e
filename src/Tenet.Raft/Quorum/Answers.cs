namespace Tenet.Raft.Quorum;

/// <summary>How far each voter has come.</summary>
internal interface IAcknowledgements
{
    /// <summary>The index that this voter has acknowledged, 0 if nothing is known of it.</summary>
    ulong Of(ulong voter);
}

/// <summary>What each voter has answered.</summary>
internal interface IBallots
{
    /// <summary>The voter's answer, or null while there is none.</summary>
    bool? Of(ulong voter);
}

/// <summary>Where an election stands.</summary>
internal enum VoteResult
{
    /// <summary>It can still go either way.</summary>
    Pending,

    /// <summary>No quorum can be reached any more.</summary>
    Lost,

    /// <summary>A quorum agrees.</summary>
    Won,
}
