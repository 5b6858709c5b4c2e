using Tenet.Raft;

namespace Tenet.Wal;

/// <summary>The content of a log that was opened.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WalRecovery
{
    internal WalRecovery(WriteAheadLog log, LogContents contents, bool repaired)
    {
        Log = log;
        Metadata = contents.Metadata;
        HardState = contents.HardState;
        Entries = contents.Entries;
        FoundSnapshot = contents.FoundSnapshot;
        Repaired = repaired;
    }

    /// <summary>The log, ready for appending.</summary>
    public WriteAheadLog Log { get; }

    /// <summary>The metadata from the creation of the log: member and cluster ID.</summary>
    public ReadOnlyMemory<byte> Metadata { get; }

    /// <summary>The last hard state. Its commit index may be lower than the acknowledged one (docs/spec/storage.md, 2.7).</summary>
    public HardState HardState { get; }

    /// <summary>
    /// The entries after the snapshot, without gaps and overwritten ones. Entries after the commit index may still be overwritten.
    /// </summary>
    public List<Entry> Entries { get; }

    /// <summary>
    /// True if the log contains the record of the snapshot at which reading began. etcd also opens logs without it (docs/spec/storage.md,
    /// 2.10).
    /// </summary>
    public bool FoundSnapshot { get; }

    /// <summary>True if an incomplete record was removed from the end. A copy of the original segment is kept as <c>.broken</c>.</summary>
    public bool Repaired { get; }
}
