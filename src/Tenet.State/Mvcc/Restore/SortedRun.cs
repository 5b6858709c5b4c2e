using Tenet.Foundation.Binary;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>The records of one part in key order, without shared prefixes and with varints. It is read once.</summary>
internal sealed class SortedRun : MergeSource
{
    public const int NumbersBytesMax = 5 * Varint.BytesMax;

    private const int ObjectBytes = 200;

    private readonly byte[] _bytes;
    private readonly long _firstMain;
    private int _at;

    public SortedRun(ReadOnlySpan<PartRecord> sorted, byte[] bytes, long firstMain)
    {
        (int length, int longestKey, long leasedBytes) = (0, 0, 0);
        foreach (ref readonly PartRecord record in sorted)
        {
            int suffix = record.KeyLength - record.Shared;
            length += Varint.SizeOf((ulong)record.Shared) + Varint.SizeOf((ulong)suffix) + suffix + record.NumbersLength;
            longestKey = Math.Max(longestKey, record.KeyLength);
            leasedBytes += record.HasLease ? LeasedKeys.BytesOf(record.KeyLength) : 0;
        }

        _firstMain = firstMain;
        _bytes = LargeArrays.Allocate(length);
        Bytes = ObjectBytes + length + leasedBytes + LeafBuffer.WithSpare(longestKey);
        VarintWriter writer = new(_bytes);
        foreach (ref readonly PartRecord record in sorted)
        {
            int suffix = record.KeyLength - record.Shared;
            writer.Write(record.Shared);
            writer.Write(suffix);
            writer.Write(bytes.AsSpan(record.Start + record.Shared, suffix + record.NumbersLength));
        }
    }

    /// <summary>Its memory during a merge. Leased keys count in full, because a merge may note them before it forgets those that they have replaced.</summary>
    public long Bytes { get; }

    /// <summary>The current record. A deletion has no create revision and version of its own.</summary>
    public KeyVersion Version { get; private set; }

    public bool IsTombstone { get; private set; }

    public long Lease { get; private set; }

    /// <returns>The number of bytes.</returns>
    public static int WriteNumbers(Span<byte> space, in RecordSummary summary, long firstMain)
    {
        (Revision revision, bool isTombstone) = summary.Revision;
        VarintWriter writer = new(space);
        writer.Write(revision.Main - firstMain);
        writer.Write(revision.Sub << 1 | (isTombstone ? 1L : 0));
        if (isTombstone)
            return writer.Length;
        writer.Write(revision.Main - summary.CreateRevision);
        writer.Write(summary.Version);
        writer.Write(summary.Lease);
        return writer.Length;
    }

    public override bool MoveNext()
    {
        if (_at == _bytes.Length)
            return false;
        VarintReader reader = new(_bytes, _at);
        int shared = (int)reader.Read();
        SetKey(shared, reader.Take(reader.Read()));
        long main = _firstMain + reader.Read();
        long sub = reader.Read();
        Revision revision = new(main, sub >> 1);
        IsTombstone = (sub & 1) != 0;
        Version = IsTombstone ? new KeyVersion(revision, 0, 1) : new KeyVersion(revision, main - reader.Read(), reader.Read());
        Lease = IsTombstone ? 0 : reader.Read();
        _at = reader.Position;
        return true;
    }
}
