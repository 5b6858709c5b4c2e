using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;

namespace Tenet.Undo.Kubernetes;

/// <summary>The console's table kubernetes-fields.json. The head of kubernetes-protobuf.js explains its notation.</summary>
internal sealed class KubernetesSchema
{
    private readonly Dictionary<string, string> _lines;
    private readonly ConcurrentDictionary<string, SchemaField[]> _fields = new();

    public KubernetesSchema(Stream table)
    {
        using JsonDocument document = JsonDocument.Parse(table);
        _lines = document.RootElement.GetProperty("messages").EnumerateObject().ToDictionary(static message => message.Name, static message => message.Value.ToString());
    }

    /// <summary>The fields of a message such as <c>apps/v1.Deployment</c>; null if the table lacks it.</summary>
    public SchemaField[]? FieldsOf(string message) => _lines.TryGetValue(message, out string? line) ? _fields.GetOrAdd(message, ParseLine, line) : null;

    private static SchemaField[] ParseLine(string message, string line) =>
        Array.ConvertAll(line.Split(' ', StringSplitOptions.RemoveEmptyEntries), field => ParseField(field.Split(':'), message[..message.LastIndexOf('.')]));

    private static SchemaField ParseField(string[] parts, string version)
    {
        string name = parts[1].TrimEnd('?', '!');
        string type = parts[2].TrimStart('*', '[', ']', '{', '}');
        bool isWhole = KubernetesScalars.Has(type) || type.Contains('.', StringComparison.Ordinal);
        return new(int.Parse(parts[0], CultureInfo.InvariantCulture), name, parts[1][name.Length..], parts[2][..^type.Length], isWhole ? type : $"{version}.{type}");
    }
}

/// <summary>A field in the table's notation.</summary>
internal sealed record SchemaField(int Number, string Name, string Omits, string Shape, string Type)
{
    // Names
    public const string Inlined = "", WholeMessage = "=";

    // What JSON omits
    public const string Nothing = "", EmptyMessageToo = "!";

    // Shapes
    public const string Single = "", Optional = "*", List = "[]", Map = "{}";
}
