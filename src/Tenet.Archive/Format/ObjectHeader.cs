using System.Buffers;
using System.Text.Json;
using Tenet.Foundation.Hashes;

namespace Tenet.Archive;

/// <summary>The header of an object (docs/spec/archive.md, 3). Readers pass over fields that they do not know.</summary>
internal sealed record ObjectHeader
{
    /// <summary>The version of objects that are not encrypted. All releases read and continue them.</summary>
    public const int Version = 1;

    /// <summary>So many ranges fit into a header.</summary>
    private const int UntimedRangesMax = 1_000;

    /// <summary>The chain before the first entry; of a copy of the database, after its last entry. Null if an older release wrote the object.</summary>
    public ChainHash? Chain { get; init; }

    /// <summary>The state before the first entry, if the writer knew it. If the object before is lost, this gives its name.</summary>
    public ArchivePoint? After { get; init; }

    /// <summary>The object before, if that has no chain.</summary>
    public ArchiveLink? Previous { get; init; }

    /// <summary>The ranges of indexes whose marks are not <see cref="ArchiveMark.IsTimed"/>.</summary>
    public IReadOnlyList<(ulong First, ulong Last)> Untimed { get; init; } = [];

    /// <summary>True if the object replaces smaller ones, whose entries and marks it has.</summary>
    public bool IsMerged { get; init; }

    /// <summary>The ranges for <see cref="Untimed"/>. If there are too many, the last one reaches to the last such mark.</summary>
    public static IReadOnlyList<(ulong First, ulong Last)> UntimedOf(IEnumerable<ArchiveMark> marks)
    {
        List<(ulong First, ulong Last)> ranges = [];
        bool isOpen = false;
        foreach ((ArchivePoint point, bool isTimed) in marks)
        {
            if (!isTimed && (isOpen || ranges.Count == UntimedRangesMax))
                ranges[^1] = (ranges[^1].First, point.Index);
            else if (!isTimed)
                ranges.Add((point.Index, point.Index));
            isOpen = !isTimed;
        }

        return ranges;
    }

    /// <exception cref="FormatException">A field is malformed. JSON's readers throw other exceptions as well.</exception>
    public static ObjectHeader Read(JsonElement json) => new()
    {
        Chain = json.TryGetProperty("chain", out JsonElement chain) ? new ChainHash(json.GetProperty("origin").GetUInt64(), Digest(chain)) : null,
        After = json.TryGetProperty("after", out JsonElement after) ? PointJson.Read(after) : null,
        Previous = json.TryGetProperty("previous", out JsonElement previous) ? new ArchiveLink(PointJson.ReadName(previous), Digest(json.GetProperty("sha256"))) : null,
        Untimed = json.TryGetProperty("untimed", out JsonElement untimed) ? [.. untimed.EnumerateArray().Select(ReadRange)] : [],
        IsMerged = json.TryGetProperty("merged", out JsonElement merged) && merged.GetBoolean(),
    };

    public byte[] ToJson()
    {
        ArrayBufferWriter<byte> text = new();
        using (Utf8JsonWriter json = new(text))
        {
            json.WriteStartObject();
            json.WriteNumber("version", Version);
            WriteHistory(json);
            json.WriteEndObject();
        }

        return text.WrittenSpan.ToArray();
    }

    private void WriteHistory(Utf8JsonWriter json)
    {
        if (Chain is not null)
        {
            json.WriteNumber("origin", Chain.Origin);
            json.WriteString("chain", Chain.Hash);
        }

        if (After is { } after)
            PointJson.Write(json, "after", after);
        if (Previous is not null)
        {
            json.WriteString("previous", Previous.Name);
            json.WriteString("sha256", Previous.Digest);
        }

        if (IsMerged)
            json.WriteBoolean("merged", true);
        if (Untimed.Count == 0)
            return;
        json.WriteStartArray("untimed");
        foreach ((ulong first, ulong last) in Untimed)
        {
            json.WriteStartArray();
            json.WriteNumberValue(first);
            json.WriteNumberValue(last);
            json.WriteEndArray();
        }

        json.WriteEndArray();
    }

    private static (ulong, ulong) ReadRange(JsonElement range) =>
        range.GetArrayLength() == 2 ? (range[0].GetUInt64(), range[1].GetUInt64()) : throw new FormatException("a range needs two indexes");

    private static string Digest(JsonElement text) =>
        text.GetString() is { } digits && Convert.FromHexString(digits).Length == Sha256.Bytes ? digits : throw new FormatException("a SHA-256 needs 64 digits");
}
