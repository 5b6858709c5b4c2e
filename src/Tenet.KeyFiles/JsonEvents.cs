using System.Text;
using System.Text.Json;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.KeyFiles;

/// <summary>
/// Gives JSON as the events of a YAML document. YAML's own parser would refuse long names, and would take a <c>//</c> comment for a part of a value.
/// </summary>
/// <param name="text">The result of <see cref="FileText.Of"/>.</param>
internal sealed class JsonEvents(ReadOnlyMemory<byte> text) : IParser
{
    private static readonly JsonReaderOptions Options = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
#if NET9_0_OR_GREATER
        // Only the configuration provider runs on .NET 8, and it reads no JSON here.
        AllowMultipleValues = true,
#endif
    };

    private JsonReaderState _state = new(Options);
    private int _offset;
    private int _line = 1;

    public ParsingEvent? Current { get; private set; }

    /// <summary>True if the text begins as a JSON object or array does.</summary>
    public static bool Begins(ReadOnlySpan<byte> text, JsonTokenType start)
    {
        Utf8JsonReader json = new(text, Options);
        try
        {
            return json.Read() && json.TokenType == start && json.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>True if the whole text is JSON.</summary>
    public static bool IsValid(ReadOnlySpan<byte> text)
    {
        Utf8JsonReader json = new(text, Options);
        try
        {
            return json.Read() && json.TrySkip() && !json.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <exception cref="KeyFileException">The text is not JSON.</exception>
    public bool MoveNext()
    {
        ReadOnlySpan<byte> rest = text.Span[_offset..];
        Utf8JsonReader json = new(rest, isFinalBlock: true, _state);
        try
        {
            Current = null;
            if (!json.Read())
                return false;
            // No token has a line break inside, but white space may follow a name.
            Mark start = new(_offset, _line + rest[..(int)json.TokenStartIndex].Count((byte)'\n'), 1);
            Current = EventOf(ref json, start);
        }
        catch (JsonException problem)
        {
            throw new KeyFileException((problem.LineNumber ?? 0) + 1, $"This is not valid JSON. {CauseOf(problem)}");
        }

        _line += rest[..(int)json.BytesConsumed].Count((byte)'\n');
        _offset += (int)json.BytesConsumed;
        _state = json.CurrentState;
        return true;
    }

    /// <summary>The message without its position. That about a misspelled literal would quote the rest of the file.</summary>
    private static string CauseOf(JsonException problem) => problem.Message switch
    {
        var message when message.Contains("invalid JSON literal", StringComparison.Ordinal) => "A text needs double quotes.",
        var message when message.Contains("Expected depth to be zero", StringComparison.Ordinal) => "The file ends too early. It may have been cut off.",
        var message => message.Split(" LineNumber:")[0],
    };

    private static ParsingEvent EventOf(ref Utf8JsonReader json, Mark at) => json.TokenType switch
    {
        JsonTokenType.StartObject => new MappingStart(AnchorName.Empty, TagName.Empty, isImplicit: true, MappingStyle.Flow, at, at),
        JsonTokenType.EndObject => new MappingEnd(at, at),
        JsonTokenType.StartArray => new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Flow, at, at),
        JsonTokenType.EndArray => new SequenceEnd(at, at),
        JsonTokenType.PropertyName or JsonTokenType.String => ScalarOf(StringOf(ref json, at), ScalarStyle.DoubleQuoted, at),
        _ => ScalarOf(Encoding.UTF8.GetString(json.ValueSpan), ScalarStyle.Plain, at),
    };

    private static Scalar ScalarOf(string value, ScalarStyle style, Mark at) => new(AnchorName.Empty, TagName.Empty, value, style, isPlainImplicit: true, isQuotedImplicit: true, at, at);

    private static string StringOf(ref Utf8JsonReader json, Mark at)
    {
        try
        {
            return json.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw new KeyFileException(at.Line, @"An escape from \ud800 to \udfff is half of a character, and the other half is missing.");
        }
    }
}
