using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.App.CommandLine;

/// <summary>
/// Reads the documents of a YAML text. Anchors, aliases and merged maps (<c>&lt;&lt;: *defaults</c>) are resolved as in etcd's reader:
/// the last value of a key counts, merged or not.
/// </summary>
internal sealed class YamlReader
{
    private const int DeepestNesting = 50;
    private const string StandardTags = "tag:yaml.org,2002:";

    private readonly Parser _parser;
    private readonly Dictionary<string, YamlNode> _anchors = new(StringComparer.Ordinal);
    private int _depth;

    private YamlReader(Parser parser) => _parser = parser;

    /// <summary>The root of the first document; null if there is none.</summary>
    /// <exception cref="YamlException">The text is not valid YAML, or uses features that a configuration does not need.</exception>
    public static YamlNode? Read(string text) => Read(text, documentsMax: 1).FirstOrDefault();

    /// <summary>The roots of the first documents.</summary>
    /// <exception cref="YamlException">One of them is not valid.</exception>
    public static List<YamlNode> Read(string text, int documentsMax)
    {
        List<YamlNode> roots = [];
        Parser parser = new(new StringReader(text));
        try
        {
            parser.Consume<StreamStart>();
            while (parser.TryConsume<DocumentStart>(out _))
            {
                roots.Add(new YamlReader(parser).ReadNode());
                if (roots.Count == documentsMax)
                    break;
                parser.Consume<DocumentEnd>();
            }

            return roots;
        }
        catch (InvalidOperationException problem)
        {
            // The parser throws this for text after the end of the document.
            throw new YamlException(parser.Current?.End ?? Mark.Empty, Mark.Empty, "unexpected text after the end of the document", problem);
        }
        catch (ArgumentException)
        {
            throw new YamlException(parser.Current?.End ?? Mark.Empty, Mark.Empty, "an escape or a tag is not valid");
        }
    }

    private YamlNode ReadNode()
    {
        if (_parser.TryConsume<AnchorAlias>(out AnchorAlias? alias))
            return _anchors.GetValueOrDefault(alias.Value.Value) ?? throw new YamlException(alias.Start, alias.End, "unknown anchor referenced; a text that begins with * needs quotes");
        NodeEvent begin = _parser.Consume<NodeEvent>();
        if (++_depth > DeepestNesting)
            throw new YamlException(begin.Start, begin.End, "lists and maps are nested too deeply");
        YamlNode node = begin switch
        {
            Scalar scalar => new YamlScalar(scalar.Start.Line, scalar.Value, IsPlain(scalar)),
            SequenceStart => new YamlList(begin.Start.Line, ReadItems()),
            _ => new YamlMap(begin.Start.Line, ReadEntries()),
        };
        _depth--;
        if (!begin.Anchor.IsEmpty)
            _anchors[begin.Anchor.Value] = node;
        return node;
    }

    private List<YamlNode> ReadItems()
    {
        List<YamlNode> items = [];
        while (!_parser.TryConsume<SequenceEnd>(out _))
            items.Add(ReadNode());
        return items;
    }

    private Dictionary<string, YamlEntry>.ValueCollection ReadEntries()
    {
        Dictionary<string, YamlEntry> entries = new(StringComparer.Ordinal);
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            Mark start = _parser.Current!.Start;
            if (ReadNode() is not YamlScalar key)
                throw new YamlException(start, start, "a key must be a text; a value that begins with { or [ needs quotes");
            YamlNode value = ReadNode();
            foreach (YamlEntry entry in key is { IsPlain: true, Value: "<<" } ? Merged(value, start) : [new YamlEntry(key, value)])
                entries[entry.Key.Value] = entry;
        }

        return entries.Values;
    }

    /// <summary>Gets the entries of a merged map, or of several, of which the first one has precedence.</summary>
    private static IEnumerable<YamlEntry> Merged(YamlNode value, Mark start) => value switch
    {
        YamlMap map => map.Entries,
        YamlList list when list.Items.All(static item => item is YamlMap) => list.Items.Cast<YamlMap>().Reverse().SelectMany(static map => map.Entries),
        _ => throw new YamlException(start, start, "<< merges maps only"),
    };

    private static bool IsPlain(Scalar scalar)
    {
        if (scalar.Tag.IsEmpty)
            return scalar.Style == ScalarStyle.Plain;
        string tag = scalar.Tag.IsNonSpecific ? "!" : scalar.Tag.Value;
        return tag switch
        {
            "!" or StandardTags + "str" => false,
            StandardTags + "int" or StandardTags + "float" or StandardTags + "bool" or StandardTags + "null" => true,
            _ => throw new YamlException(scalar.Start, scalar.End, "the tag is not supported; a text that begins with ! needs quotes"),
        };
    }
}
