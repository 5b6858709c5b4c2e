using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Google.Protobuf;

namespace Tenet.WebConsole.Undoing;

/// <summary>A JSON object from the page. A missing field is empty, and one of the wrong type throws <see cref="FormatException"/>.</summary>
internal readonly struct PageRequest(JsonElement fields)
{
    public const string TooLarge = "The request is too large. Select fewer keys, or use tenetctl.";

    /// <summary>Only the outermost object has them.</summary>
    public PageLimits Limits { get; init; }

    /// <exception cref="FormatException">It is too large.</exception>
    /// <exception cref="JsonException">It is no JSON.</exception>
    public static async Task<JsonDocument> ReadAsync(Stream body, PageLimits limits, CancellationToken cancellation)
    {
        using MemoryStream text = new();
        byte[] piece = new byte[16 << 10];
        while (await body.ReadAsync(piece, cancellation) is > 0 and int length)
        {
            if (text.Length + length > limits.BodyBytesMax)
                throw new FormatException(TooLarge);
            await text.WriteAsync(piece.AsMemory(0, length), cancellation);
        }

        return Parse(text.GetBuffer().AsMemory(0, (int)text.Length), limits.TokensMax);
    }

    public bool Is(string name) => Find(name)?.ValueKind switch
    {
        null or JsonValueKind.False => false,
        JsonValueKind.True => true,
        _ => throw Wrong(name),
    };

    public string Text(string name)
    {
        try
        {
            return Find(name) is { ValueKind: JsonValueKind.Number } number ? number.GetRawText() : Find(name)?.GetString() ?? "";
        }
        catch (InvalidOperationException)
        {
            throw Wrong(name);
        }
    }

    /// <summary>A number may come as a string, because JavaScript's numbers have 53 bits.</summary>
    public T Number<T>(string name)
        where T : struct, IBinaryInteger<T> => Text(name) switch
        {
            "" => T.Zero,
            string text => T.TryParse(text, CultureInfo.InvariantCulture, out T number) ? number : throw Wrong(name),
        };

    public ByteString Bytes(string name) => Find(name) switch
    {
        null => ByteString.Empty,
        { ValueKind: JsonValueKind.String } text when text.TryGetBytesFromBase64(out byte[]? bytes) => UnsafeByteOperations.UnsafeWrap(bytes),
        _ => throw Wrong(name),
    };

    public PageRequest? Part(string name) => Find(name) is { } part ? new(part) : null;

    public IEnumerable<PageRequest> List(string name) =>
        Find(name) is { ValueKind: JsonValueKind.Array } list ? list.EnumerateArray().Select(static item => new PageRequest(item)) : throw Wrong(name);

    private static FormatException Wrong(string name) => new($"the request has no valid \"{name}\". Reload the page");

    private static JsonDocument Parse(ReadOnlyMemory<byte> text, int tokensMax)
    {
        Utf8JsonReader reader = new(text.Span);
        int tokens = 0;
        for (; reader.Read(); tokens++)
            CheckEscapes(ref reader);
        return tokens <= tokensMax ? JsonDocument.Parse(text) : throw new FormatException(TooLarge);
    }

    /// <summary>Half of a surrogate pair is valid JSON, but every search among the fields could fail at it.</summary>
    private static void CheckEscapes(ref Utf8JsonReader reader)
    {
        try
        {
            if (reader.ValueIsEscaped)
                reader.GetString();
        }
        catch (InvalidOperationException)
        {
            throw new FormatException("the request has a text that is not valid Unicode");
        }
    }

    private JsonElement? Find(string name)
    {
        if (fields.ValueKind != JsonValueKind.Object)
            throw Wrong(name);
        return fields.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;
    }
}

/// <summary>How large a request of the page may be.</summary>
/// <param name="BodyBytesMax">Its size.</param>
/// <param name="ChangesMax">The number of changes that it may write.</param>
internal readonly record struct PageLimits(int BodyBytesMax, int ChangesMax)
{
    /// <summary>A parsed token takes many times the memory of its text. A change has fewer than 20.</summary>
    public int TokensMax => Math.Max(100_000, 20 * ChangesMax);
}
