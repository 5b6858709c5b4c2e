using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>Reads what is shipped, so that no test has a copy of it.</summary>
internal static class ShippedFiles
{
    public static string PathOf(string file) => Path.Combine(SourceTree.Root, file);

    public static string Text(string file) => File.ReadAllText(PathOf(file));

    /// <summary>Gets the code blocks of one language in a section of a page.</summary>
    public static string[] Blocks(string page, string heading, string language)
    {
        Match section = Regex.Match(Text(page), $@"^#+ {Regex.Escape(heading)}\n(.*?)(?=^##|\z)", RegexOptions.Multiline | RegexOptions.Singleline);
        Assert.True(section.Success, $"{page} has no section {heading}");
        return [.. Regex.Matches(section.Groups[1].Value, $@"```{language}\n(.*?)```", RegexOptions.Singleline).Select(static block => block.Groups[1].Value)];
    }

    /// <summary>Reads all documents of a YAML text, with its merge keys. Every scalar becomes a string.</summary>
    public static List<JsonNode> Yaml(string text)
    {
        MergingParser parser = new(new Parser(new StringReader(text)));
        IDeserializer reader = new DeserializerBuilder().Build();
        parser.Consume<StreamStart>();
        List<JsonNode> documents = [];
        while (parser.Accept<DocumentStart>(out _))
            documents.Add(Node(reader.Deserialize(parser))!);
        return documents;
    }

    public static string Text(this JsonNode? node) => node?.GetValue<string>() ?? "";

    public static JsonNode[] Items(this JsonNode? node) => [.. (node?.AsArray() ?? []).OfType<JsonNode>()];

    public static string[] Texts(this JsonNode? node) => [.. node.Items().Select(static item => item.Text())];

    /// <summary>Fails on a setting that the tests do not know, because they would run the file without it.</summary>
    public static void HasOnly(this JsonNode? node, params string[] known) => Assert.Empty((node?.AsObject() ?? []).Select(static pair => pair.Key).Except(known));

    private static JsonNode? Node(object? value) => value switch
    {
        Dictionary<object, object?> map => new JsonObject(map.Select(static pair => KeyValuePair.Create((string)pair.Key, Node(pair.Value)))),
        List<object?> list => new JsonArray([.. list.Select(Node)]),
        _ => JsonValue.Create((string?)value),
    };
}
