using Google.Protobuf;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Space;

/// <summary>The numbers of a <see cref="SpaceRow"/>.</summary>
internal readonly record struct SpaceAmounts(long Keys, long LiveBytes, long HistoryBytes, long Writes)
{
    public long Bytes => LiveBytes + HistoryBytes;

    public static SpaceAmounts Of(SpaceRow row) => new(row.Keys, row.LiveBytes, row.HistoryBytes, row.Writes);

    /// <summary>Subtracts rows from their total.</summary>
    public static SpaceAmounts Rest(SpaceRow total, IEnumerable<SpaceRow> rows) => rows.Aggregate(Of(total), static (rest, row) => rest - Of(row));

    public static SpaceAmounts operator +(SpaceAmounts left, SpaceAmounts right) =>
        new(left.Keys + right.Keys, left.LiveBytes + right.LiveBytes, left.HistoryBytes + right.HistoryBytes, left.Writes + right.Writes);

    public static SpaceAmounts operator -(SpaceAmounts left, SpaceAmounts right) =>
        new(left.Keys - right.Keys, left.LiveBytes - right.LiveBytes, left.HistoryBytes - right.HistoryBytes, left.Writes - right.Writes);

    public SpaceRow ToRow(ReadOnlySpan<byte> name, bool isKey) => new()
    {
        Name = ByteString.CopyFrom(name[..Math.Min(name.Length, SpaceQuery.NameBytesMax)]),
        IsCut = name.Length > SpaceQuery.NameBytesMax,
        IsKey = isKey,
        Keys = Keys,
        LiveBytes = LiveBytes,
        HistoryBytes = HistoryBytes,
        Writes = Writes,
    };
}
