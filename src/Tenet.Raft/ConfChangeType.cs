namespace Tenet.Raft;

/// <summary>The kind of change to one member.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ConfChangeType
{
    /// <summary>It becomes a voter, whether it was a learner or unknown before.</summary>
    AddNode = 0,

    /// <summary>It is removed.</summary>
    RemoveNode = 1,

    /// <summary>Nothing changes in Raft; the application updates its own data about the member.</summary>
    UpdateNode = 2,

    /// <summary>It becomes a learner, whether it was a voter or unknown before.</summary>
    AddLearnerNode = 3,
}
