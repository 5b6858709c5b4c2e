using Tenet.App.CommandLine;

namespace Tenet.App.Checking;

/// <summary>Reads parts of a document by their keys. What is missing is empty.</summary>
internal static class YamlPaths
{
    public static YamlNode? At(this YamlNode? node, params string[] keys) =>
        keys.Aggregate(node, static (parent, key) => (parent as YamlMap)?.Entries.FirstOrDefault(entry => entry.Key.Value == key)?.Value);

    public static string Text(this YamlNode? node, params string[] keys) => node.At(keys) is YamlScalar { IsNull: false } text ? text.Value : "";

    public static IReadOnlyList<YamlNode> List(this YamlNode? node, params string[] keys) => (node.At(keys) as YamlList)?.Items ?? [];
}
