namespace Tenet.State.Apply;

/// <summary>Options of an applier.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ApplierOptions
{
    /// <summary>The version of this member. It stops if the cluster version has a later minor version.</summary>
    public required Version ServerVersion { get; init; }

    /// <summary>The maximum number of learners. In a cluster with members of version 3.5 it must be 1 on all members.</summary>
    public int LearnersMax { get; init; } = 1;
}
