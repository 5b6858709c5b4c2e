namespace Tenet.Raft.Wire;

/// <summary>The bytes are not a valid raftpb message. If they came from a file, its reader turns this into a corruption report.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftWireException(string message) : FormatException(message);
