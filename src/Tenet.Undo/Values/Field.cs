using System.Text.Json.Nodes;

namespace Tenet.Undo.Values;

/// <summary>An object or a part of it, with the way that leads there.</summary>
internal sealed class Field(JsonNode? value, Field? parent = null, string name = "")
{
    /// <summary>Null is JSON's null. A field that is absent has no <see cref="Field"/>.</summary>
    public JsonNode? Value => value;

    public Field? Parent => parent;

    /// <summary>In a list, this is the index, and the item's name if it has one.</summary>
    public string Name => name;

    /// <summary>Such as <c>spec.containers[0:web].image</c> or <c>data["app.conf"]</c>.</summary>
    public string Path => parent switch
    {
        null => "",
        { Value: JsonArray } => $"{parent.Path}[{name}]",
        _ when name.Length == 0 || name.AsSpan().ContainsAny(".[ ") => $"{parent.Path}[\"{name}\"]",
        { Parent: null } => name,
        _ => $"{parent.Path}.{name}",
    };

    /// <summary>What people know an item of a list by: the name of a container, or the type of a condition.</summary>
    public static string? TitleOf(JsonNode? item) => item is JsonObject fields ? TextOf(fields["name"] ?? fields["type"]) : null;

    public static string? TextOf(JsonNode? node) => node is JsonValue one && one.TryGetValue(out string? text) ? text : null;

    public IEnumerable<string> Names() => value is JsonObject fields ? fields.Select(static pair => pair.Key) : [];

    public Field? Child(string child) => value is JsonObject fields && fields.TryGetPropertyValue(child, out JsonNode? node) ? new(node, this, child) : null;

    public Field[] Items() => value is JsonArray items ? [.. items.Select((item, at) => new Field(item, this, TitleOf(item) is { } title ? $"{at}:{title}" : $"{at}"))] : [];
}
