using System.Text.Json;
using Tenet.Foundation.Files;

namespace Tenet.Extensions.Configuration;

/// <summary>Keeps the last settings in a file that only its owner may read.</summary>
internal static class SettingsFile
{
    /// <summary>Replaces the file. A crash or a power cut leaves the old one or the new one.</summary>
    public static void Write(string path, IEnumerable<(string Key, string Value)> values)
    {
        using DurableFile file = new(OsFileSystem.ForOutput, path, draft: $"{path}.{Environment.ProcessId}.tmp");
        using (Utf8JsonWriter writer = new(file))
        {
            writer.WriteStartObject();
            foreach ((string key, string value) in values)
                writer.WriteString(key, value);
            writer.WriteEndObject();
        }

        file.Finish();
    }

    /// <exception cref="IOException">There is no such file, or it cannot be read.</exception>
    /// <exception cref="JsonException">The file is damaged.</exception>
    /// <exception cref="InvalidDataException">The file belongs to another prefix.</exception>
    public static SortedDictionary<string, string> Read(string path, string prefix)
    {
        using FileStream file = File.OpenRead(path);
        using JsonDocument document = JsonDocument.Parse(file);
        SortedDictionary<string, string> values = new(StringComparer.Ordinal);
        foreach (JsonProperty property in document.RootElement.EnumerateObject())
            values[property.Name] = property.Value.GetString() ?? "";
        if (values.Keys.FirstOrDefault(key => !key.StartsWith(prefix, StringComparison.Ordinal)) is { } other)
            throw new InvalidDataException($"{path} has settings of another prefix: '{other}' is not below '{prefix}'. Give each prefix a file of its own");
        return values;
    }
}
