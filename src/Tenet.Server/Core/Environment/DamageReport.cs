using System.Text.Json;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;

namespace Tenet.Server;

/// <summary>
/// What a healing member has found, and how far it has come (docs/spec/healing.md). The file is in the data directory until the healing ends; then it
/// is kept with the damaged data. It is for people and tools: no member decides anything by it.
/// </summary>
internal sealed record DamageReport
{
    /// <summary>What is damaged, where, what was expected and what was found.</summary>
    public required string Damage { get; init; }

    public HealingState State { get; init; } = HealingState.WaitingForReplacement;

    /// <summary>What the healing waits for, or what the operator has to do; empty if nothing is known yet.</summary>
    public string Next { get; init; } = "";

    public DateTimeOffset FoundAt { get; init; }

    /// <summary>The member that the data belongs to; 0 if unknown.</summary>
    public ulong MemberId { get; init; }

    /// <summary>Its cluster; 0 if unknown.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>The peer URLs of the other members.</summary>
    public IReadOnlyList<string> PeerUrls { get; init; } = [];

    /// <summary>True if there was no log: the disk was lost, or is not mounted yet.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>True if only the database is affected, so that the member keeps its ID.</summary>
    public bool KeepsLog { get; init; }

    /// <summary>What to do if no other member has the data.</summary>
    public static string AdviceFor(MemberEnvironment environment) => environment.Archive is { } archive
        ? $"restore it from the archive at {archive.Place}: {environment.Plan?.AdviceToRestoreArchive ?? "tenetutl backup restore"}"
        : "restore it from a snapshot file: tenetutl snapshot restore";

    /// <summary>The same, and what to do without a backup.</summary>
    public static string AdviceFor(MemberOptions options, MemberEnvironment environment) => $"{AdviceFor(environment)}. {SalvageAdvice.For(options, environment)}";

    /// <summary>Reads the report in a directory; null if there is none. One that cannot be read says only that.</summary>
    public static DamageReport? Read(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, DataFiles.DamageReport);
        if (WholeFile.Read(files, path) is not { } bytes)
            return null;
        try
        {
            using JsonDocument document = JsonDocument.Parse(bytes);
            return Read(document.RootElement);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or FormatException or KeyNotFoundException)
        {
            return new DamageReport { Damage = $"{path} cannot be read: {malformed.Message}", KeepsLog = true };
        }
    }

    /// <summary>Writes the report, durably and as a whole or not at all.</summary>
    public void Write(IFileSystem files, string directory) => WholeFile.Write(files, Path.Combine(directory, DataFiles.DamageReport), ToJson());

    private static DamageReport Read(JsonElement root) => new()
    {
        Damage = root.GetProperty("damage").GetString() ?? "",
        State = HealingStates.Parse(Optional(root, "state")?.GetString()) ?? HealingState.WaitingForReplacement,
        Next = Optional(root, "next")?.GetString() ?? "",
        FoundAt = root.GetProperty("found-at").GetDateTimeOffset(),
        MemberId = HexId.TryParse(root.GetProperty("member-id").GetString(), out ulong id) ? id : 0,
        ClusterId = HexId.TryParse(Optional(root, "cluster-id")?.GetString(), out ulong clusterId) ? clusterId : 0,
        PeerUrls = [.. root.GetProperty("peer-urls").EnumerateArray().Select(static url => url.GetString() ?? "")],
        IsEmpty = root.GetProperty("empty").GetBoolean(),
        KeepsLog = Optional(root, "keeps-log")?.GetBoolean() ?? false,
    };

    private static JsonElement? Optional(JsonElement root, string name) => root.TryGetProperty(name, out JsonElement value) ? value : null;

    private byte[] ToJson()
    {
        using MemoryStream bytes = new();
        using (Utf8JsonWriter json = new(bytes, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteString("damage", Damage);
            json.WriteString("state", State.Name());
            json.WriteString("next", Next);
            json.WriteString("found-at", FoundAt);
            json.WriteString("member-id", HexId.Text(MemberId));
            json.WriteString("cluster-id", HexId.Text(ClusterId));
            json.WriteStartArray("peer-urls");
            foreach (string url in PeerUrls)
                json.WriteStringValue(url);
            json.WriteEndArray();
            json.WriteBoolean("empty", IsEmpty);
            json.WriteBoolean("keeps-log", KeepsLog);

            // Older versions of doctor need this field.
            json.WriteString("set-aside-as", "");
            json.WriteEndObject();
        }

        return bytes.ToArray();
    }
}
