namespace Tenet.Wal;

/// <summary>The duration of each part of saving a snapshot file.</summary>
/// <param name="Encode">Encoding it.</param>
/// <param name="Sync">Syncing the file.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SnapshotSaveTimes(TimeSpan Encode, TimeSpan Sync);
