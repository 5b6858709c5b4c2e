using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.KeyFiles;

/// <summary>
/// Gives one YAML document as the events that JSON with the same content has: aliases and merge keys are resolved, and no tags are left. A scalar keeps its text.
/// </summary>
internal sealed class YamlTree : IParser
{
    /// <summary>A few lines of aliases can stand for billions of values.</summary>
    private const int RepeatedMax = 100_000;

    private const string MergeKey = "<<";

    private readonly IParser _source;
    private readonly KeyFileLimits _limits;
    private readonly bool _keepsBase64;
    private readonly Dictionary<AnchorName, Node> _anchors = [];
    private readonly IEnumerator<ParsingEvent> _events;
    private long _values;
    private long _repeated;

    /// <summary>Consumes the document at which the source stands.</summary>
    /// <param name="source">The events of the file.</param>
    /// <param name="limits">How large it may be.</param>
    /// <param name="keepsBase64">True to take <c>!!binary</c> as its base64 text, which .NET binds to an array of bytes.</param>
    /// <exception cref="KeyFileException">It is too large, or JSON cannot say the same.</exception>
    public YamlTree(IParser source, KeyFileLimits limits, bool keepsBase64 = false)
    {
        (_source, _limits, _keepsBase64) = (source, limits, keepsBase64);
        _events = EventsOf(ReadNode()).GetEnumerator();
        MoveNext();
    }

    public ParsingEvent? Current { get; private set; }

    public bool MoveNext()
    {
        Current = _events.MoveNext() ? _events.Current : null;
        return Current is not null;
    }

    private static IEnumerable<ParsingEvent> EventsOf(Node node) => node.Start switch
    {
        MappingStart => node.Items.SelectMany(static item => EventsOf(item.Value).Prepend(item.Name!)).Prepend(node.Start).Append(new MappingEnd()),
        SequenceStart => node.Items.SelectMany(static item => EventsOf(item.Value)).Prepend(node.Start).Append(new SequenceEnd()),
        _ => [node.Start],
    };

    private Scalar Untagged(Scalar scalar)
    {
        bool isEmpty = scalar is { Style: ScalarStyle.Plain, Value: "" };
        // As in "password: &x7f" or "password: !".
        if (isEmpty && (!scalar.Anchor.IsEmpty || scalar.Tag == "!"))
            throw new KeyFileException(scalar.Start.Line, "A text that begins with & or ! needs quotes.");
        return (scalar.Tag.IsEmpty ? "" : scalar.Tag.Value) switch
        {
            "" => scalar,
            "!" or YamlEvents.Tags + "str" => As(scalar.Value, ScalarStyle.DoubleQuoted),
            YamlEvents.Tags + "int" or YamlEvents.Tags + "float" or YamlEvents.Tags + "bool" or YamlEvents.Tags + "timestamp" => As(scalar.Value, ScalarStyle.Plain),
            YamlEvents.Tags + "null" => As("null", ScalarStyle.Plain),
            YamlEvents.Tags + "binary" when _keepsBase64 => As(scalar.Value, ScalarStyle.DoubleQuoted),
            YamlEvents.Tags + "binary" => throw new KeyFileException(scalar.Start.Line, "A file with sections holds only text. For bytes, write each key in full, like /app/logo."),
            _ => throw YamlEvents.UnknownTag(scalar),
        };

        Scalar As(string text, ScalarStyle style) => new(AnchorName.Empty, TagName.Empty, text, style, isPlainImplicit: true, isQuotedImplicit: true, scalar.Start, scalar.End);
    }

    /// <summary>A mapping's own names win over merged ones, and an earlier merged mapping over a later one.</summary>
    private static List<Item> Merged(List<Item> own, Item merge)
    {
        IEnumerable<Node> sources = merge.Value.Start is SequenceStart ? merge.Value.Items.Select(static item => item.Value) : [merge.Value];
        if (sources.Any(static source => source.Start is not MappingStart))
            throw new KeyFileException(merge.Name!.Start.Line, $"{MergeKey} merges a mapping, as in {MergeKey}: *defaults, or a list of them. As a name it needs quotes.");
        return [.. own.Concat(sources.SelectMany(static source => source.Items)).DistinctBy(static item => item.Name!.Value)];
    }

    private Node ReadNode()
    {
        if (_source.TryConsume<AnchorAlias>(out AnchorAlias? alias))
            return Repeat(alias);
        NodeEvent start = _source.Consume<NodeEvent>();
        if (start is not Scalar && !start.Tag.IsEmpty && start.Tag != YamlEvents.Tags + (start is MappingStart ? "map" : "seq"))
            throw YamlEvents.UnknownTag(start);

        // An alias within its own anchor must not find an earlier anchor of that name.
        _anchors.Remove(start.Anchor);
        Node node = start switch
        {
            Scalar scalar => new(Untagged(scalar), []),
            MappingStart mapping => new(start, ReadMapping(mapping)),
            _ => new(start, ReadSequence()),
        };
        if (node.Depth > YamlEvents.DepthMax)
            throw YamlEvents.TooDeep(start);
        if (!start.Anchor.IsEmpty)
            _anchors[start.Anchor] = node;
        return node;
    }

    private Node Repeat(AnchorAlias alias)
    {
        Node node = _anchors.GetValueOrDefault(alias.Value) ?? throw new KeyFileException(alias.Start.Line, "This alias names no earlier value. A text that begins with * needs quotes.");
        _repeated += node.Size;
        if (_repeated > RepeatedMax)
            throw new KeyFileException(alias.Start.Line, $"Aliases repeat more than {RepeatedMax:N0} values. {_limits.Advice}") { Problem = KeyFileProblem.TooLarge };
        return node;
    }

    /// <summary>The whole document is in memory before its keys are counted, so values and sections are counted here.</summary>
    private Node ReadValue() => ++_values > 2L * _limits.KeysMax
        ? throw new KeyFileException(_source.Current!.Start.Line, $"The file has more than {2L * _limits.KeysMax:N0} values and sections. {_limits.Advice}") { Problem = KeyFileProblem.TooLarge }
        : ReadNode();

    private List<Item> ReadSequence()
    {
        List<Item> items = [];
        while (!_source.TryConsume<SequenceEnd>(out _))
            items.Add(new(null, ReadValue()));
        return items;
    }

    private List<Item> ReadMapping(MappingStart start)
    {
        List<Item> items = [];
        Dictionary<string, long> lines = [];
        Item? merge = null;
        while (!_source.TryConsume<MappingEnd>(out _))
        {
            long line = _source.Current!.Start.Line;
            if (ReadNode().Start is not Scalar name)
                throw new KeyFileException(line, "A name must be a text. One that begins with { or [ needs quotes.");
            YamlEvents.RequireVisible(name);
            Item item = new(name, ReadValue());
            if (start.Style == MappingStyle.Flow && item.Value.Start is Scalar { Style: ScalarStyle.Plain, Value: "" })
                throw new KeyFileException(line, "A name in braces has no value. A text that begins with {, or has a comma within braces, needs quotes.");
            if (!lines.TryAdd(name.Value, line))
                throw new KeyFileException(line, $"The name {KeyFileException.Quote(name.Value)} is also in line {lines[name.Value]}. Remove one of the two, or join them.");
            if (name is { Style: ScalarStyle.Plain, Value: MergeKey })
                merge = item;
            else
                items.Add(item);
        }

        return merge is { } merged ? Merged(items, merged) : items;
    }

    /// <summary>An entry of a mapping, or without a name an item of a list.</summary>
    private readonly record struct Item(Scalar? Name, Node Value);

    /// <summary>An alias is the same node again, so size and depth are those after all aliases are resolved.</summary>
    private sealed class Node(NodeEvent start, IReadOnlyList<Item> items)
    {
        public NodeEvent Start { get; } = start;

        public IReadOnlyList<Item> Items { get; } = items;

        public long Size { get; } = 1 + items.Sum(static item => item.Value.Size);

        public int Depth { get; } = start is Scalar ? 0 : 1 + items.Select(static item => item.Value.Depth).DefaultIfEmpty().Max();
    }
}
