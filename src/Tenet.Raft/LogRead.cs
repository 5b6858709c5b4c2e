namespace Tenet.Raft;

/// <summary>The result of reading from the log.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LogRead
{
    /// <summary>The read succeeded.</summary>
    Found,

    /// <summary>The index was compacted away.</summary>
    Compacted,

    /// <summary>The index is beyond the end of the log.</summary>
    Unavailable,
}
