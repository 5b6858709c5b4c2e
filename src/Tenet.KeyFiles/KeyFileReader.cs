using System.Text;
using System.Text.Json;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.KeyFiles;

/// <summary>Reads a file of keys, in any form that import takes (docs/operations/export.md). It gives all that the file means, or refuses it.</summary>
internal sealed class KeyFileReader
{
    /// <summary><c>{"base64": "…"}</c> is a value of any bytes.</summary>
    public const string BytesField = "base64";

    /// <summary><c>{"text": "…"}</c> is a text, whatever it begins with.</summary>
    public const string TextField = "text";

    private const string Tags = YamlEvents.Tags;

    private readonly IParser _events;
    private readonly EntryList _entries;
    private readonly MarkMeaning _meaning;
    private readonly Base64Marks _marks = new();
    private readonly Dictionary<AnchorName, Scalar> _anchors = [];

    /// <summary>All aliases of a value share its bytes, so a file that expands too far takes no memory before it is refused.</summary>
    private readonly Dictionary<Scalar, byte[]> _anchoredBytes = new(ReferenceEqualityComparer.Instance);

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
        KeyFile read = ReadText(text, name, limits, meaning);
        int lost = text.Span.IndexOf("\uFFFD"u8);
        if (lost < 0)
            return read;
        return read.WithNote($"Line {FileText.LineAt(text.Span, lost)} has the character U+FFFD. A program may have put it there for one that it could not read.");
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

    private static KeyFile ReadText(ReadOnlyMemory<byte> text, string name, KeyFileLimits limits, MarkMeaning meaning)
    {
        if (JsonEvents.Begins(text.Span, JsonTokenType.StartArray))
            return ReadDocument(new JsonEvents(text), events => new ConsulExport(events, limits).Read());
        // Only a file that is named so may begin as JSON and go on as YAML. In any other, that is a mistake.
        if (JsonEvents.Begins(text.Span, JsonTokenType.StartObject) && (FormatOf(name) != KeyFileFormat.Yaml || JsonEvents.IsValid(text.Span)))
            return ReadJson(text, name, limits, meaning);
        if (FormatOf(name) is not null)
            return ReadYaml();
        bool isAssignment = EnvFile.Begins(text, limits);
        if (!YamlEvents.BeginsAsMapping(text))
            return isAssignment || EnvFile.IsName(name) ? EnvFile.Read(text, limits) : ReadYaml();
        if (!isAssignment)
            return ReadYaml();
        return EnvFile.IsName(name) ? EnvFile.Read(text, limits) : WithDoubt(ReadYaml);

        KeyFile ReadYaml() => ReadYamlKeys(text, limits, meaning);
    }

    /// <summary>A line such as <c>A=b: c</c> is valid in both formats.</summary>
    private static KeyFile WithDoubt(Func<KeyFile> readYaml)
    {
        const string Doubt = "The file is read as YAML, because its first entry has a colon. If it is a .env file, give it a name that ends with .env.";
        try
        {
            return readYaml().WithNote(Doubt);
        }
        catch (KeyFileException refusal) when (refusal is { Problem: KeyFileProblem.Invalid, Line: { } line })
        {
            // What YAML takes for a key may hold a secret value, so the cause is not quoted.
            throw new KeyFileException(line, $"This is not a new key with a value. {Doubt}");
        }
    }

    /// <summary>An object that is valid as a mapping of keys is one, whatever the file's name.</summary>
    private static KeyFile ReadJson(ReadOnlyMemory<byte> text, string name, KeyFileLimits limits, MarkMeaning meaning)
    {
        bool isNamed = AppSettings.IsName(name);
        try
        {
            KeyFile keys = ReadKeys(() => new JsonEvents(text), limits, meaning);
            return isNamed ? keys.WithNote("The file has no sections, so it is read as a plain mapping of keys to values.") : keys;
        }
        catch (KeyFileException refusal) when (refusal.Problem == KeyFileProblem.Invalid && (isNamed || AppSettings.Resembles(() => new JsonEvents(text))))
        {
            return ReadDocument(new JsonEvents(text), events => new AppSettings(events, KeyFileFormat.Json, limits).Read());
        }
    }

    private static KeyFile ReadYamlKeys(ReadOnlyMemory<byte> text, KeyFileLimits limits, MarkMeaning meaning)
    {
        try
        {
            return ReadKeys(() => new YamlEvents(text), limits, meaning);
        }
        catch (KeyFileException refusal) when (refusal.Problem == KeyFileProblem.Invalid && AppSettings.Resembles(() => new YamlEvents(text)))
        {
            return ReadDocument(new YamlEvents(text), events => new AppSettings(new YamlTree(events, limits), KeyFileFormat.Yaml, limits).Read());
        }
    }

    private static KeyFile ReadKeys(Func<IParser> open, KeyFileLimits limits, MarkMeaning meaning)
    {
        bool isAnswer = RangeAnswer.Begins(open());
        return ReadDocument(open(), events =>
        {
            if (!events.TryConsume<MappingStart>(out MappingStart? root) || !(root.Tag.IsEmpty || root.Tag == Tags + "map"))
                throw new KeyFileException((root ?? events.Current!).Start.Line, "The file must be one mapping of keys to values: lines like /app/name: shop, or a JSON object.");
            return isAnswer ? new RangeAnswer(events, limits).Read() : new KeyFileReader(events, limits, meaning).ReadMapping();
        });
    }

    private static KeyFile ReadDocument(IParser events, Func<IParser, KeyFile> readRoot)
    {
        events.MoveNext();
        SkipEmptyDocuments(events);
        if (events.Current is null)
            throw KeyFileException.Empty();
        KeyFile read = readRoot(events);
        RequireEnd(events, "import each from a file of its own");
        return read;
    }

    /// <summary>Programs disagree on several documents: some merge them, and some choose one by a profile.</summary>
    /// <exception cref="KeyFileException">Another document follows.</exception>
    public static void RequireEnd(IParser events, string advice)
    {
        SkipEmptyDocuments(events);
        if (events.Current is { } second)
            throw new KeyFileException(second.Start.Line, $"A second document begins here. Join the documents, or {advice}.");
    }

    public static void SkipEmptyDocuments(IParser events)
    {
        while (events.Current is Scalar { Style: ScalarStyle.Plain, Value: "", Tag.IsEmpty: true })
            events.MoveNext();
    }

    private static byte[] BytesOf(Scalar scalar) => (scalar.Tag.IsEmpty ? "!" : scalar.Tag.Value) switch
    {
        "!" or Tags + "str" or Tags + "int" or Tags + "float" or Tags + "bool" or Tags + "timestamp" => Encoding.UTF8.GetBytes(scalar.Value),
        Tags + "binary" => Decode(scalar),
        _ => throw YamlEvents.UnknownTag(scalar),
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

        byte[] value = scalar.Anchor.IsEmpty ? BytesOf(scalar) : _anchoredBytes[scalar] = _anchoredBytes.GetValueOrDefault(scalar) ?? BytesOf(scalar);
        if (scalar.Tag.IsEmpty && Base64Marks.IsMarked(value))
            _marks.Add(_entries.All.Count, value, scalar.Style == ScalarStyle.DoubleQuoted, name.Style == ScalarStyle.DoubleQuoted);
        _entries.Add(key, value, line);
    }

    private byte[] KeyOf(Scalar name, long line)
    {
        byte[] key = BytesOf(name);
        YamlEvents.RequireVisible(name);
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
