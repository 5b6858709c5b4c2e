using System.Buffers;
using System.Text.Json;
using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>
/// Where a restored cluster comes from (docs/spec/archive.md, 7). The restore leaves this in the data directory, and the cluster's first writer puts it into
/// the archive.
/// </summary>
/// <param name="Cluster">The restored cluster.</param>
/// <param name="Parent">The cluster from whose archive it was restored.</param>
/// <param name="Root">The first cluster from which it descends. That tells relatives even after the timelines between them have expired.</param>
/// <param name="Fork">The state of the parent with which it began.</param>
/// <param name="RevisionBump">The number that was added to the revision.</param>
/// <param name="RestoredAt">When it was restored. Earlier times belong to the parent.</param>
internal sealed record TimelineOrigin(string Cluster, string Parent, string Root, ArchivePoint Fork, ulong RevisionBump, DateTimeOffset RestoredAt)
{
    /// <summary>The name of the file in the member's directory.</summary>
    public const string FileName = "timeline.json";

    /// <summary>The last entry that each other cluster had in the archive when this one began to write. This tells the newer timeline without a clock.</summary>
    public IReadOnlyDictionary<string, ulong> Seen { get; init; } = new Dictionary<string, ulong>();

    /// <summary>The latest time in their names then. It may come from a wrong clock, so only a later one shows that a cluster has lived on.</summary>
    public DateTimeOffset SeenTime { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>The name of the object.</summary>
    public static string NameOf(string cluster) => $"{cluster}/timeline/origin";

    /// <exception cref="CorruptionException">It is malformed.</exception>
    public static TimelineOrigin Parse(ReadOnlyMemory<byte> text, string path)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(text);
            JsonElement json = document.RootElement;
            return new TimelineOrigin(
                PointJson.ReadName(json.GetProperty("cluster")),
                PointJson.ReadName(json.GetProperty("parent")),
                PointJson.ReadName(json.GetProperty("root")),
                PointJson.Read(json.GetProperty("fork")),
                json.GetProperty("bump").GetUInt64(),
                DateTimeOffset.FromUnixTimeMilliseconds(json.GetProperty("restored").GetInt64()))
            {
                Seen = json.GetProperty("seen").EnumerateObject().DistinctBy(static each => each.Name).ToDictionary(static each => each.Name, static each => each.Value.GetUInt64()),
                SeenTime = DateTimeOffset.FromUnixTimeMilliseconds(json.TryGetProperty("seenTime", out JsonElement time) ? time.GetInt64() : 0),
            };
        }
        catch (Exception failure) when (PointJson.IsMalformed(failure))
        {
            throw new CorruptionException(path, 0, "the origin of a timeline", failure.Message);
        }
    }

    /// <summary>The origin as a restore leaves it, without what the first writer has added.</summary>
    public TimelineOrigin AsRestored() => new(Cluster, Parent, Root, Fork, RevisionBump, RestoredAt);

    public byte[] ToJson()
    {
        ArrayBufferWriter<byte> text = new();
        using (Utf8JsonWriter json = new(text))
        {
            json.WriteStartObject();
            json.WriteString("cluster", Cluster);
            json.WriteString("parent", Parent);
            json.WriteString("root", Root);
            PointJson.Write(json, "fork", Fork);
            json.WriteNumber("bump", RevisionBump);
            json.WriteNumber("restored", RestoredAt.ToUnixTimeMilliseconds());
            json.WriteNumber("seenTime", SeenTime.ToUnixTimeMilliseconds());
            json.WriteStartObject("seen");
            foreach ((string cluster, ulong index) in Seen)
                json.WriteNumber(cluster, index);
            json.WriteEndObject();
            json.WriteEndObject();
        }

        return text.WrittenSpan.ToArray();
    }
}
