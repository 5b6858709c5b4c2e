using Tenet.Foundation.Checksums;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>A record in the <see cref="RecordTable"/>. Length and checksum cover the stored key, followed by the stored value.</summary>
internal readonly record struct RecordRow(StoredRevision Key, int Length, uint Checksum)
{
    public Revision Revision => Key.Revision;

    public RunChecksum Run => new(Checksum, Length);

    public static RecordRow Of(StoredRevision key, ReadOnlySpan<byte> value)
    {
        Span<byte> stored = stackalloc byte[Revision.TombstoneKeyLength];
        stored = stored[..key.Write(stored)];
        return new RecordRow(key, stored.Length + value.Length, Crc32C.Update(Crc32C.Compute(stored), value));
    }

    public override string ToString() => $"a record of revision {Revision.Main}_{Revision.Sub} with {Length} bytes and the checksum {Checksum:x8}";
}
