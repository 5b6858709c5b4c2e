namespace Tenet.Wal.Reading;

/// <summary>The type of a record, with the numbers on disk (docs/spec/storage.md, 2.4).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum WalRecordKind
{
    /// <summary>The member and cluster ID.</summary>
    Metadata = 1,

    /// <summary>An entry.</summary>
    Entry = 2,

    /// <summary>A hard state.</summary>
    State = 3,

    /// <summary>A snapshot from which the log can be read.</summary>
    Snapshot = 5,
}
