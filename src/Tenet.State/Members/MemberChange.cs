namespace Tenet.State.Members;

/// <summary>The type of a configuration change, with the numbers of raftpb.ConfChangeType.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MemberChangeKind
{
    /// <summary>Adds a voting member, or promotes a learner.</summary>
    AddVoter = 0,

    /// <summary>Removes a member permanently.</summary>
    Remove = 1,

    /// <summary>Replaces a member's peer URLs.</summary>
    Update = 2,

    /// <summary>Adds a learner.</summary>
    AddLearner = 3,
}

/// <summary>A configuration change as it is stored in the log (docs/spec/consensus.md, 6.2).</summary>
/// <param name="Kind">The type of the change.</param>
/// <param name="NodeId">The ID of the member.</param>
/// <param name="Context">The member as JSON; empty for a removal.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemberChange(MemberChangeKind Kind, ulong NodeId, ReadOnlyMemory<byte> Context);

/// <summary>The context of a configuration change.</summary>
/// <param name="Member">The member.</param>
/// <param name="IsPromote">True if the change promotes a learner.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemberContext(ClusterMember Member, bool IsPromote);
