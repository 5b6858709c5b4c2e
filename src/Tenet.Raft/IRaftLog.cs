namespace Tenet.Raft;

/// <summary>Receives the core's log lines (docs/spec/raft-cases.md, 2), on the thread that calls the core. A normal proposal writes none.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRaftLog
{
    /// <summary>Writes one line.</summary>
    void Write(RaftLogLevel level, string line);
}
