namespace Tenet.Offline.Snapshots;

/// <summary>The content of a snapshot file (docs/spec/storage.md, 7.2).</summary>
/// <param name="Hash">The CRC-32C of the names, keys and values of all buckets.</param>
/// <param name="Revision">The main revision of the last record.</param>
/// <param name="Keys">The number of keys that a client finds after a restore.</param>
/// <param name="Records">The number of records in all buckets: one for each revision of a key, and one for each member, lease and setting.</param>
/// <param name="TotalSize">The number of pages times the page size, without the checksum after them.</param>
/// <param name="Version">The version of the schema; empty if it is not stored.</param>
internal sealed record SnapshotStatus(uint Hash, long Revision, long Keys, long Records, long TotalSize, string Version);
