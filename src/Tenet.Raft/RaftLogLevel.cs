namespace Tenet.Raft;

/// <summary>The severity of a log line.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RaftLogLevel
{
    /// <summary>For following a run step by step.</summary>
    Debug = 0,

    /// <summary>Elections, leadership, membership, snapshots.</summary>
    Info = 1,

    /// <summary>Something an operator may want to look at.</summary>
    Warning = 2,

    /// <summary>An invalid request.</summary>
    Error = 3,
}
