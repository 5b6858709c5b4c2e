using System.Text;
using System.Text.Json;
using Tenet.Client.Calls;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Connections;

/// <summary>Parses a <see cref="ConnectionFile"/> as people save it: in UTF-8 or UTF-16, with comments and trailing commas. No message repeats a value.</summary>
internal sealed class ConnectionFileParser
{
    private const string Example = """{ "version": 1, "endpoints": ["https://HOST:2379"] }""";

    private static readonly JsonReaderOptions s_lenient = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };
    private static readonly string[] s_keys = ["version", "endpoints", "cacert", "cert", "key", "link"];

    private readonly byte[] _text;
    private readonly string _path;
    private readonly List<Entry> _entries = [];

    private ConnectionFileParser(byte[] text, string path) => (_text, _path) = (text, path);

    /// <param name="content">The file's bytes.</param>
    /// <param name="path">Its name in messages.</param>
    /// <returns>The paths are as the file has them.</returns>
    /// <exception cref="ConnectionFileException">The file is malformed, or of a newer version.</exception>
    public static ConnectionFile Parse(ReadOnlySpan<byte> content, string path)
    {
        string text = EncodingOf(content).GetString(content).TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        ConnectionFileParser parser = new(Encoding.UTF8.GetBytes(text), path);
        parser.ReadEntries();
        parser.CheckVersion();
        parser.CheckKeys();
        return parser.Description();
    }

    /// <summary>By the byte order mark, or by the zero in the first character.</summary>
    private static Encoding EncodingOf(ReadOnlySpan<byte> content) => content switch
    {
        [0xFE, 0xFF, ..] or [0, _, ..] => Encoding.BigEndianUnicode,
        [0xFF, 0xFE, ..] or [_, 0, ..] => Encoding.Unicode,
        _ => Encoding.UTF8,
    };

    private void ReadEntries()
    {
        Utf8JsonReader reader = new(_text, s_lenient);
        try
        {
            if (_text.AsSpan().Trim(" \t\n"u8).IsEmpty || !reader.Read() || reader.TokenType != JsonTokenType.StartObject)
                throw Wrong(LineOf(reader), $"a connection file is a JSON object, such as {Example}");
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                _entries.Add(new(reader.GetString()!, LineOf(reader), ReadValue(ref reader)));

            // Throws if anything but comments follows.
            reader.Read();
        }
        catch (JsonException malformed)
        {
            throw Wrong((int)(malformed.LineNumber ?? 0) + 1, @"this is not JSON. Look for a missing comma, quote or bracket, and write a backslash as \\");
        }
        catch (InvalidOperationException)
        {
            throw Wrong(LineOf(reader), @"a \u escape is half of a character");
        }
    }

    /// <returns>A text, a whole number, a list of entries without keys, or null for anything else.</returns>
    private object? ReadValue(ref Utf8JsonReader reader)
    {
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartArray)
            return ReadScalar(ref reader);
        List<Entry> items = [];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            items.Add(new("", LineOf(reader), ReadScalar(ref reader)));
        return items;
    }

    private static object? ReadScalar(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.String)
            return reader.GetString();
        if (reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out long number))
            return number;
        reader.Skip();
        return null;
    }

    /// <summary>It comes first, because a newer version has other keys.</summary>
    private void CheckVersion()
    {
        Entry version = Find("version") ?? throw Wrong(1, $"\"version\" is missing. A connection file looks like {Example}");
        if (version.Value is not long number || number < 1)
            throw Wrong(version.Line, $"\"version\" must be the number {ConnectionFile.Version}");
        if (number > ConnectionFile.Version)
            throw Wrong(version.Line, $"the file has version {number}, and this program reads only version {ConnectionFile.Version}. Upgrade it");
    }

    private void CheckKeys()
    {
        if (_entries.Find(static entry => !s_keys.Contains(entry.Key)) is { } unknown)
            throw Wrong(unknown.Line, $"there is no key {GoText.Quote(unknown.Key)}; there are {string.Join(", ", s_keys)}");
        if (_entries.Find(entry => !ReferenceEquals(Find(entry.Key), entry)) is { } second)
            throw Wrong(second.Line, $"\"{second.Key}\" is given twice. Remove one");
        if (Find("link") is not null && _entries.Find(static entry => entry.Key is not ("version" or "link")) is { } surplus)
            throw Wrong(surplus.Line, $"\"{surplus.Key}\" cannot stand beside \"link\". Remove one");
        if ((Find("cert") is null) != (Find("key") is null))
            throw Wrong((Find("cert") ?? Find("key"))!.Line, "\"cert\" and \"key\" are given together or not at all");
    }

    private ConnectionFile Description() => Find("link") is null
        ? new() { Endpoints = Endpoints(), CaCert = PathOf("cacert"), Cert = PathOf("cert"), Key = PathOf("key") }
        : new() { Link = PathOf("link") };

    private string[] Endpoints() => Find("endpoints") switch
    {
        { Value: List<Entry> { Count: > 0 } items } => [.. items.Select(EndpointOf)],
        var wrong => throw Wrong(wrong?.Line ?? 1, "\"endpoints\" must be a list of at least one client URL, such as [\"https://HOST:2379\"]"),
    };

    private string EndpointOf(Entry item) => item.Value is string endpoint && IsVisible(endpoint) && !endpoint.AsSpan().ContainsAny(' ', ',') && EndpointAddress.IsOne(endpoint, out _)
        ? endpoint
        : throw Wrong(item.Line, "this is not one endpoint; expected \"host:port\", \"http://…\", \"https://…\", \"unix:…\" or \"unixs:…\"");

    private string PathOf(string key) => Find(key) switch
    {
        null => "",
        { Value: string path } entry when path.Contains('\uFFFD', StringComparison.Ordinal) => throw Wrong(entry.Line, "this line is not Unicode. Save the file as UTF-8"),
        { Value: string { Length: > 0 } path } when IsVisible(path) && !path.Contains("-----BEGIN", StringComparison.Ordinal) => path,
        var wrong => throw Wrong(wrong.Line, $@"""{key}"" must be the path of a file, in quotes. Write a backslash as \\"),
    };

    /// <summary>A control character comes from a backslash that is not doubled, as in C:\tenet.</summary>
    private static bool IsVisible(string text) => !text.Any(char.IsControl);

    private Entry? Find(string key) => _entries.Find(entry => entry.Key == key);

    private int LineOf(in Utf8JsonReader reader) => _text.AsSpan(0, (int)reader.TokenStartIndex).Count((byte)'\n') + 1;

    private ConnectionFileException Wrong(int line, string problem) => new($"{_path}, line {line}: {problem}");

    private sealed record Entry(string Key, int Line, object? Value);
}
