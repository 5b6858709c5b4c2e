using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Tenet.Extensions.Configuration;

/// <summary>Converts a key and its value to settings.</summary>
internal sealed class ValueReader(TenetConfigurationOptions options)
{
    private const int YamlDepthMax = 64;
    private const int YamlNodesMax = 1_000_000;

    /// <summary>Gets the name of the setting or section for a key without the prefix.</summary>
    public string NameOf(string key) => string.Join(ConfigurationPath.KeyDelimiter, key.Split(options.Separator, StringSplitOptions.RemoveEmptyEntries));

    /// <param name="key">The key without the prefix.</param>
    /// <param name="value">Its value.</param>
    /// <exception cref="FormatException">The value does not match the format.</exception>
    public IEnumerable<KeyValuePair<string, string?>> Read(string key, string value)
    {
        string name = NameOf(key);
        try
        {
            return options.Format switch
            {
                TenetValueFormat.Json => [.. Json(value).Select(setting => Below(name, setting.Key, setting.Value))],
                TenetValueFormat.Yaml => [.. Yaml(value).Select(setting => Below(name, setting.Name, setting.Value))],
                _ => [new(name, value)],
            };
        }
        catch (Exception failure) when (failure is JsonException or FormatException or YamlException or InvalidDataException or InvalidOperationException or ArgumentException)
        {
            throw new FormatException($"the value of '{key}' is not {options.Format.ToString().ToUpperInvariant()}: {failure.Message}", failure);
        }
    }

    private static KeyValuePair<string, string?> Below(string name, string setting, string? value) =>
        new(name.Length == 0 ? setting : setting.Length == 0 ? name : ConfigurationPath.Combine(name, setting), value);

    /// <summary>Parses JSON as .NET parses appsettings.json.</summary>
    private static IEnumerable<KeyValuePair<string, string?>> Json(string value)
    {
        using MemoryStream stream = new(Encoding.UTF8.GetBytes(value));
        IConfigurationRoot root = new ConfigurationBuilder().AddJsonStream(stream).Build();
        IConfigurationProvider parsed = root.Providers.Single();

        // A section and a null look alike in the list, but only a null hides the value of a lower source.
        return root.AsEnumerable().Where(setting => parsed.TryGet(setting.Key, out _));
    }

    private static IEnumerable<(string Name, string? Value)> Yaml(string value)
    {
        CheckShape(new Parser(new StringReader(value)));
        YamlStream stream = [];
        stream.Load(new StringReader(value));
        int nodes = 0;
        return stream.Documents.Count == 0 ? [] : Settings("", stream.Documents[0].RootNode, 0);

        IEnumerable<(string Name, string? Value)> Settings(string name, YamlNode node, int depth) => Counted(node, depth) switch
        {
            YamlMappingNode mapping => Merged(mapping, depth).DistinctBy(static child => child.Name).SelectMany(child => Settings(Joined(name, child.Name), child.Value, depth + 1)),
            YamlSequenceNode sequence => sequence.Children.SelectMany((child, index) => Settings(Joined(name, index.ToString(CultureInfo.InvariantCulture)), child, depth + 1)),
            YamlScalarNode { Style: ScalarStyle.Plain, Value: "null" or "Null" or "NULL" or "~" } => [],
            YamlScalarNode scalar => [(name, scalar.Value)],
            _ => [],
        };

        // The mapping's own keys come first, so they win over those that "<<" merges in.
        IEnumerable<(string Name, YamlNode Value)> Merged(YamlMappingNode mapping, int depth) => mapping.Children.OrderBy(static child => IsMerge(child.Key)).SelectMany(child =>
            !IsMerge(child.Key) ? [(child.Key.ToString(), child.Value)]
            : (child.Value is YamlSequenceNode several ? several.Children : [child.Value]).SelectMany(other =>
                Counted(other, depth) is YamlMappingNode merged ? Merged(merged, depth + 1) : throw new FormatException("'<<' needs a mapping, or a list of mappings")));

        // Aliases can refer to themselves, or multiply a short text.
        YamlNode Counted(YamlNode node, int depth) =>
            depth <= YamlDepthMax && ++nodes <= YamlNodesMax ? node : throw new FormatException($"it has more than {YamlDepthMax} levels or {YamlNodesMax} nodes");
    }

    /// <summary>The loader recurses for each level, and through all aliases in a key. A stack overflow would end the application, so this comes first.</summary>
    private static void CheckShape(Parser events)
    {
        Dictionary<AnchorName, bool> isText = [];
        events.Consume<StreamStart>();
        while (events.TryConsume<DocumentStart>(out _))
        {
            isText.Clear();
            Pass(depth: 0);
            events.Consume<DocumentEnd>();
        }

        // Passes one node, and says whether it is a text.
        bool Pass(int depth)
        {
            if (depth > YamlDepthMax)
                throw new FormatException($"it has more than {YamlDepthMax} levels");
            if (events.TryConsume<AnchorAlias>(out AnchorAlias? alias))
                return isText.GetValueOrDefault(alias.Value);
            NodeEvent node = events.Consume<NodeEvent>();
            if (!node.Anchor.IsEmpty)
                isText[node.Anchor] = node is Scalar;
            while (node is SequenceStart && !events.TryConsume<SequenceEnd>(out _))
                Pass(depth + 1);
            while (node is MappingStart && !events.TryConsume<MappingEnd>(out _))
            {
                if (!Pass(depth + 1))
                    throw new FormatException("a key is a list or a mapping; a text that begins with { or [ needs quotes");
                Pass(depth + 1);
            }

            return node is Scalar;
        }
    }

    private static bool IsMerge(YamlNode key) => key is YamlScalarNode { Style: ScalarStyle.Plain, Value: "<<" };

    private static string Joined(string name, string part) => name.Length == 0 ? part : ConfigurationPath.Combine(name, part);
}
