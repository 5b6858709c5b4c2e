using System.Text.Json;

namespace Tenet.Archive;

/// <summary>A state in JSON: index, revision, and milliseconds since 1970.</summary>
internal static class PointJson
{
    public static void Write(Utf8JsonWriter json, string name, ArchivePoint point)
    {
        json.WriteStartObject(name);
        json.WriteNumber("index", point.Index);
        json.WriteNumber("revision", point.Revision);
        json.WriteNumber("time", point.Time.ToUnixTimeMilliseconds());
        json.WriteEndObject();
    }

    public static ArchivePoint Read(JsonElement json) =>
        new(json.GetProperty("index").GetUInt64(), json.GetProperty("revision").GetInt64(), DateTimeOffset.FromUnixTimeMilliseconds(json.GetProperty("time").GetInt64()));

    public static string ReadName(JsonElement json) => json.GetString() ?? throw new FormatException("a name is null");

    /// <summary>True for the exceptions with which reading JSON says that it is malformed.</summary>
    public static bool IsMalformed(Exception failure) =>
        failure is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentOutOfRangeException;
}
