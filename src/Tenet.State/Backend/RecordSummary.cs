using Tenet.Foundation;
using Tenet.Foundation.Checksums;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>What a member keeps in memory about a record of the history: everything but its value.</summary>
internal readonly ref struct RecordSummary
{
    public StoredRevision Revision { get; init; }

    /// <summary>The user's key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    public long CreateRevision { get; init; }

    public long Version { get; init; }

    public long Lease { get; init; }

    /// <summary>The bytes of the stored key and the stored value together.</summary>
    public int Length { get; init; }

    /// <summary>The CRC-32C of those bytes.</summary>
    public uint Checksum { get; init; }

    /// <summary>Summarizes a record. Its checksum is computed unless it is given.</summary>
    /// <exception cref="CorruptionException">The bytes are no record of the history.</exception>
    public static RecordSummary Of(scoped ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> value, string path, uint? checksum = null)
    {
        if (!Mvcc.Revision.TryRead(storedKey, out Revision revision, out bool tombstone) || revision.Sub > int.MaxValue)
            throw new CorruptionException(path, 0, "a revision as key in bucket key", Convert.ToHexString(storedKey));
        if (!KeyValueRecord.TryRead(value, out KeyValueFields fields))
            throw new CorruptionException(path, 0, $"a key-value at revision {revision.Main}_{revision.Sub}", "bytes that are none");
        return new RecordSummary
        {
            Revision = new StoredRevision(revision, tombstone),
            Key = fields.Key,
            CreateRevision = fields.CreateRevision,
            Version = fields.Version,
            Lease = fields.Lease,
            Length = storedKey.Length + value.Length,
            Checksum = checksum ?? Crc32C.Update(Crc32C.Compute(storedKey), value),
        };
    }
}
