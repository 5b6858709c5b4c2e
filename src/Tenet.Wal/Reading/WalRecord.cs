using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Wal.Records;

namespace Tenet.Wal.Reading;

/// <summary>A record of a log with a valid checksum. Its data is valid until the next record is read.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct WalRecord
{
    private readonly Record _record;

    internal WalRecord(in Record record) => _record = record;

    /// <summary>The type of the record.</summary>
    public WalRecordKind Kind => (WalRecordKind)(int)_record.Type;

    /// <summary>The path of the segment.</summary>
    public string Path => _record.Path;

    /// <summary>The offset of the record in the segment.</summary>
    public long Offset => _record.Offset;

    /// <summary>The data.</summary>
    public ReadOnlyMemory<byte> Data => _record.Data;

    /// <summary>Decodes the entry.</summary>
    /// <exception cref="CorruptionException">The record does not contain a valid entry.</exception>
    public Entry ReadEntry() => LogContents.ReadEntry(_record);

    /// <summary>Decodes the hard state.</summary>
    /// <exception cref="CorruptionException">The record does not contain a valid hard state.</exception>
    public HardState ReadHardState() => LogContents.ReadHardState(_record);

    /// <summary>Decodes the snapshot record.</summary>
    /// <exception cref="CorruptionException">The record does not contain a valid snapshot record.</exception>
    public WalSnapshot ReadSnapshot() => SnapshotRecord.Read(_record);
}
