using Tenet.Foundation.Checksums;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <summary>Computes the hash of HashKV (docs/spec/storage.md, 6.6).</summary>
internal readonly record struct HistoryHash(uint Value)
{
    /// <summary>The hash of the bucket's name, without records.</summary>
    public static HistoryHash Empty { get; } = new(Crc32C.Compute("key"u8));

    /// <summary>Older versions drop the tombstone at the compact revision, newer ones keep it: the hash excludes it in both cases.</summary>
    public static bool Includes(StoredRevision record, long compactRevision, bool isDropped) =>
        !(isDropped && record.Revision.Main <= compactRevision) && !(record.IsTombstone && record.Revision.Main == compactRevision);

    /// <summary>Adds a record, unless the hash excludes it.</summary>
    /// <param name="stored">The stored key.</param>
    /// <param name="value">The stored value.</param>
    /// <param name="revision">The revision from the stored key.</param>
    /// <param name="tombstone">True for a deletion.</param>
    /// <param name="compactRevision">The compact revision at the time of the hash.</param>
    /// <param name="isDropped">True if a compaction at the hash's revision would drop the record and keep another one.</param>
    public HistoryHash Add(
        ReadOnlySpan<byte> stored, ReadOnlySpan<byte> value, Revision revision, bool tombstone, long compactRevision, bool isDropped)
    {
        if (!Includes(new StoredRevision(revision, tombstone), compactRevision, isDropped))
            return this;
        return new HistoryHash(Crc32C.Update(Crc32C.Update(Value, stored), value));
    }
}
