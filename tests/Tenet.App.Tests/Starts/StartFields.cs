using System.Text.Encodings.Web;
using System.Text.Json;

namespace Tenet.App.Tests.Starts;

/// <summary>The settings in the line that a member logs when it starts: what it has understood.</summary>
internal static class StartFields
{
    /// <summary>The line's message.</summary>
    public const string Message = "starting an etcd server";

    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Fields that are not settings, or that follow from another setting.</summary>
    private static readonly string[] Passed =
    [
        "level", "ts", "logger", "caller", "msg", "etcd-version", "git-sha", "go-version", "go-os", "go-arch", "max-cpu-set", "max-cpu-available", "member-dir", "wal-dir-dedicated",
    ];

    /// <summary>The settings of a line, each as JSON.</summary>
    public static SortedDictionary<string, string> Of(string line)
    {
        using JsonDocument document = JsonDocument.Parse(line);
        SortedDictionary<string, string> fields = new(StringComparer.Ordinal);
        foreach (JsonProperty field in document.RootElement.EnumerateObject())
        {
            if (!Passed.Contains(field.Name))
                fields[field.Name] = JsonSerializer.Serialize(field.Value, Json);
        }

        return fields;
    }

    public static string Text(string value) => JsonSerializer.Serialize(value, Json);

    /// <summary>The settings that are others than the defaults, as an answer of the table.</summary>
    public static string Answer(IReadOnlyDictionary<string, string> fields, IReadOnlyDictionary<string, string>? defaults) =>
        StartCase.Starts + "{"
        + string.Join(',', fields.Where(field => defaults is null || defaults.GetValueOrDefault(field.Key) != field.Value).Select(static field => $"\"{field.Key}\":{field.Value}")) + "}";
}
