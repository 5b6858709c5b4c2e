using System.Text;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.WebConsole.KeyFiles;

/// <summary>Reads a file of keys, in JSON or YAML (docs/operations/export.md). It gives all that the file means, or refuses it.</summary>
internal sealed class KeyFileReader
{
    /// <summary><c>{"base64": "…"}</c> is a value of any bytes.</summary>
    public const string BytesField = "base64";

    /// <summary><c>{"text": "…"}</c> is a text, whatever it begins with.</summary>
    public const string TextField = "text";

    private const string Tags = "tag:yaml.org,2002:";

    private readonly IParser _events;
    private readonly EntryList _entries;
    private readonly MarkMeaning _meaning;
    private readonly Base64Marks _marks = new();
    private readonly Dictionary<AnchorName, Scalar> _anchors = [];
    private readonly List<string> _notes = [];
    private long? _markedKeyLine;

    private KeyFileReader(IParser events, KeyFileLimits limits, MarkMeaning meaning) => (_events, _entries, _meaning) = (events, new EntryList(limits), meaning);

    /// <param name="file">The bytes of the file.</param>
    /// <param name="name">Its name; empty if it has none.</param>
    /// <param name="limits">How large it may be.</param>
    /// <param name="meaning">What values that begin with <c>base64:</c> are.</param>
    /// <exception cref="KeyFileException">The file is invalid or too large, or its meaning is in doubt.</exception>
    public static KeyFile Read(ReadOnlyMemory<byte> file, string name, KeyFileLimits limits, MarkMeaning meaning = MarkMeaning.Unknown)
    {
        if (file.Length > limits.BytesMax)
            throw limits.TooManyBytes();
        ReadOnlyMemory<byte> text = FileText.Of(file);
        // Only a file that is named so may begin as JSON and go on as YAML. In any other, that is a mistake.
        bool isJson = JsonEvents.Begins(text.Span) && (FormatOf(name) != KeyFileFormat.Yaml || JsonEvents.IsValid(text.Span));
        IParser Open() => isJson ? new JsonEvents(text) : new YamlEvents(text);
        bool isAnswer = RangeAnswer.Begins(Open());
        IParser events = Open();
        events.MoveNext();
        SkipEmptyDocuments(events);
        if (events.Current is null)
            throw new KeyFileException(1, "The file is empty, or has only comments.");
        if (!events.TryConsume<MappingStart>(out MappingStart? root) || !(root.Tag.IsEmpty || root.Tag == Tags + "map"))
            throw new KeyFileException((root ?? events.Current).Start.Line, "The file must be one mapping of keys to values: lines like /app/name: shop, or a JSON object.");
        KeyFile read = isAnswer ? new RangeAnswer(events, limits).Read() : new KeyFileReader(events, limits, meaning).ReadMapping();
        SkipEmptyDocuments(events);
        if (events.Current is { } second)
            throw new KeyFileException(second.Start.Line, "A second document begins here. Join the documents, or import each from a file of its own.");
        int lost = text.Span.IndexOf("\uFFFD"u8);
        if (lost < 0)
            return read;
        return read with { Notes = [.. read.Notes, $"Line {FileText.LineAt(text.Span, lost)} has the character U+FFFD. A program may have put it there for one that it could not read."] };
    }

    /// <summary>The format that the extension of a file's name stands for; null if none.</summary>
    public static KeyFileFormat? FormatOf(string name) => Path.GetExtension(name).ToUpperInvariant() switch
    {
        ".JSON" => KeyFileFormat.Json,
        ".YAML" or ".YML" => KeyFileFormat.Yaml,
        _ => null,
    };

    public static bool IsNull(Scalar scalar) => scalar.Tag.IsEmpty
        ? scalar is { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" }
        : scalar.Tag == Tags + "null" || (scalar is { Style: ScalarStyle.Plain, Value: "" } && scalar.Tag != Tags + "str" && scalar.Tag != Tags + "binary");

    private static void SkipEmptyDocuments(IParser events)
    {
        while (events.Current is Scalar { Style: ScalarStyle.Plain, Value: "", Tag.IsEmpty: true })
            events.MoveNext();
    }

    private static byte[] BytesOf(Scalar scalar) => (scalar.Tag.IsEmpty ? "!" : scalar.Tag.Value) switch
    {
        "!" or Tags + "str" or Tags + "int" or Tags + "float" or Tags + "bool" or Tags + "timestamp" => Encoding.UTF8.GetBytes(scalar.Value),
        Tags + "binary" => Decode(scalar),
        _ => throw new KeyFileException(scalar.Start.Line, "This tag is not supported. A text that begins with ! needs quotes."),
    };

    private static byte[] Decode(Scalar scalar) =>
        Base64Marks.Decode(Encoding.UTF8.GetBytes(scalar.Value)) ?? throw new KeyFileException(scalar.Start.Line, "Bytes must be written in base64, and these are not.");

    private static KeyFileException Nested(byte[] key, long line) => new(
        line, $"The value of {KeyFileException.Quote(key)} is a mapping or a list. Write each key in full, like /app/db/host, or put the value in quotes to store it as text.");

    private KeyFile ReadMapping()
    {
        while (!_events.TryConsume<MappingEnd>(out _))
            ReadEntry(_events.Current!.Start.Line);
        if (_markedKeyLine is { } line)
            _notes.Add($"Keys that begin with \"{Base64Marks.Mark}\" are decoded to bytes, as exports mean them (the first in line {line}).");
        if (_marks.Apply(_entries.All, _meaning) is { } note)
            _notes.Add(note);
        return new KeyFile(_entries.All, _notes);
    }

    private void ReadEntry(long line)
    {
        Scalar name = TakeScalar() ?? throw new KeyFileException(line, "A key must be a text. One that begins with { or [ needs quotes.");
        byte[] key = KeyOf(name, line);
        if (TakeScalar() is not { } scalar)
        {
            _entries.Add(key, ReadWrapped(key, line), line);
            return;
        }

        if (IsNull(scalar))
        {
            throw new KeyFileException(
                line, $"The key {KeyFileException.Quote(key)} has no value. Write \"\" for an empty value. The text null, and one that begins with #, ! or &, needs quotes.");
        }

        byte[] value = BytesOf(scalar);
        if (scalar.Tag.IsEmpty && Base64Marks.IsMarked(value))
            _marks.Add(_entries.All.Count, value, scalar.Style == ScalarStyle.DoubleQuoted, name.Style == ScalarStyle.DoubleQuoted);
        _entries.Add(key, value, line);
    }

    private byte[] KeyOf(Scalar name, long line)
    {
        byte[] key = BytesOf(name);
        // Joined files have a byte order mark in the middle, and text from web pages is indented with no-break spaces.
        if (name is { Style: ScalarStyle.Plain, Value: [var first, ..] } && (char.IsWhiteSpace(first) || QuotedText.IsHidden(first)))
            throw new KeyFileException(line, $"The key begins with the invisible character U+{(int)first:X4}. Remove it, or put the key in quotes.");
        bool mayBeMarked = _meaning == MarkMeaning.Unknown ? name.Style == ScalarStyle.DoubleQuoted : _meaning == MarkMeaning.Bytes;
        if (!mayBeMarked || !name.Tag.IsEmpty || Base64Marks.Exported(key) is not { } bytes)
            return key;
        _markedKeyLine ??= line;
        return bytes;
    }

    /// <summary>Reads the two mappings that are values.</summary>
    private byte[] ReadWrapped(byte[] key, long line)
    {
        if (!_events.TryConsume<MappingStart>(out MappingStart? start) || start.Style != MappingStyle.Flow)
            throw Nested(key, line);
        if (!_events.TryConsume<Scalar>(out Scalar? field) || field is not { Style: ScalarStyle.DoubleQuoted, Value: BytesField or TextField })
            throw Nested(key, line);
        if (!_events.TryConsume<Scalar>(out Scalar? content) || content.Style != ScalarStyle.DoubleQuoted || !_events.TryConsume<MappingEnd>(out _))
            throw Nested(key, line);
        if (field.Value == BytesField)
            return Decode(content);
        // An export wraps no other text, so any other is a nested mapping that happens to have this name.
        byte[] text = Encoding.UTF8.GetBytes(content.Value);
        return Base64Marks.IsMarked(text) ? text : throw Nested(key, line);
    }

    /// <summary>Consumes a scalar, or an alias of one. Null if the next node is neither.</summary>
    private Scalar? TakeScalar()
    {
        if (_events.TryConsume<AnchorAlias>(out AnchorAlias? alias))
            return _anchors.GetValueOrDefault(alias.Value) ?? throw new KeyFileException(alias.Start.Line, "This alias names no earlier text. A text that begins with * needs quotes.");
        if (!_events.TryConsume<Scalar>(out Scalar? scalar))
            return null;
        if (!scalar.Anchor.IsEmpty)
            _anchors[scalar.Anchor] = scalar;
        return scalar;
    }
}
