using System.Text.Json;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.State.Members;

namespace Tenet.Server;

/// <summary>
/// Records that the data of a member must not be used any more, and why. The file is in the data directory until the member has been replaced; then it
/// is kept with the damaged data.
/// </summary>
internal sealed record DamageReport
{
    public const string FileName = "damaged.json";

    /// <summary>The beginning of the name that the directory <c>member</c> gets when it is set aside.</summary>
    public const string SetAsidePrefix = "member.damaged-";

    /// <summary>What is damaged, where, what was expected and what was found.</summary>
    public required string Damage { get; init; }

    public DateTimeOffset FoundAt { get; init; }

    /// <summary>The member that the data belongs to; 0 if unknown.</summary>
    public ulong MemberId { get; init; }

    /// <summary>Its cluster; 0 if unknown.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>The members of the cluster, if a peer has listed them. Not stored in the file.</summary>
    public IReadOnlyList<ClusterMember> Members { get; init; } = [];

    /// <summary>The peer URLs of the other members.</summary>
    public IReadOnlyList<string> PeerUrls { get; init; } = [];

    /// <summary>True if the member is a learner, as far as is known.</summary>
    public bool IsLearner { get; init; }

    /// <summary>True if there was no log: the disk was lost, or is not mounted yet.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>The time when a start last found the report. A long gap means that the machine may have been rebooted.</summary>
    public DateTimeOffset SeenAt { get; init; }

    /// <summary>When the other members were last asked to replace this one; null if never.</summary>
    public DateTimeOffset? AskedAt { get; init; }

    /// <summary>The name that the directory <c>member</c> gets when it is set aside; empty before that.</summary>
    public string SetAsideAs { get; init; } = "";

    /// <summary>What to do if no other member has the data.</summary>
    public static string AdviceFor(MemberEnvironment environment) => environment.Archive is { } archive
        ? $"restore it from the archive at {archive.Place}: tenetutl backup restore"
        : "restore it from a snapshot file: tenetutl snapshot restore";

    /// <summary>Reads the report in a directory; null if there is none. One that cannot be read says only that the data is damaged.</summary>
    public static DamageReport? Read(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (!files.FileExists(path))
            return null;
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        byte[] bytes = new byte[file.Length];
        int length = file.Read(bytes, 0);
        try
        {
            using JsonDocument document = JsonDocument.Parse(bytes.AsMemory(0, length));
            JsonElement root = document.RootElement;
            return new DamageReport
            {
                Damage = root.GetProperty("damage").GetString() ?? "",
                FoundAt = root.GetProperty("found-at").GetDateTimeOffset(),
                MemberId = HexId.TryParse(root.GetProperty("member-id").GetString(), out ulong id) ? id : 0,
                ClusterId = root.TryGetProperty("cluster-id", out JsonElement cluster) && HexId.TryParse(cluster.GetString(), out ulong clusterId) ? clusterId : 0,
                PeerUrls = [.. root.GetProperty("peer-urls").EnumerateArray().Select(static url => url.GetString() ?? "")],
                IsLearner = root.TryGetProperty("learner", out JsonElement learner) && learner.GetBoolean(),
                IsEmpty = root.GetProperty("empty").GetBoolean(),
                SeenAt = root.TryGetProperty("seen-at", out JsonElement seen) ? seen.GetDateTimeOffset() : default,
                AskedAt = root.TryGetProperty("asked-at", out JsonElement asked) ? asked.GetDateTimeOffset() : null,
                SetAsideAs = root.GetProperty("set-aside-as").GetString() ?? "",
            };
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or FormatException or KeyNotFoundException)
        {
            return new DamageReport { Damage = $"{path} cannot be read: {malformed.Message}" };
        }
    }

    /// <summary>Writes the report, durably and as a whole or not at all.</summary>
    public void Write(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, FileName);
        using (IFile file = files.Open(path + ".tmp", FileOpenMode.Truncate, FileAccess.ReadWrite))
        {
            file.Write(ToJson(), 0);
            file.Sync();
        }

        files.Rename(path + ".tmp", path);
        files.SyncDirectory(directory);
    }

    private byte[] ToJson()
    {
        using MemoryStream bytes = new();
        using (Utf8JsonWriter json = new(bytes, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteString("damage", Damage);
            json.WriteString("found-at", FoundAt);
            json.WriteString("member-id", HexId.Text(MemberId));
            json.WriteString("cluster-id", HexId.Text(ClusterId));
            json.WriteStartArray("peer-urls");
            foreach (string url in PeerUrls)
                json.WriteStringValue(url);
            json.WriteEndArray();
            json.WriteBoolean("learner", IsLearner);
            json.WriteBoolean("empty", IsEmpty);
            json.WriteString("seen-at", SeenAt);
            if (AskedAt is { } asked)
                json.WriteString("asked-at", asked);
            json.WriteString("set-aside-as", SetAsideAs);
            json.WriteEndObject();
        }

        return bytes.ToArray();
    }
}
