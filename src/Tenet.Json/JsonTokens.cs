using System.Buffers;
using System.Globalization;
using System.Text;

namespace Tenet.Json;

/// <summary>
/// Cuts one JSON value that <see cref="JsonScanner"/> has accepted into brackets, strings and words (numbers and literals). The text may come in any
/// pieces, and only the beginning of the current token is kept.
/// </summary>
internal sealed class JsonTokens
{
    private static readonly SearchValues<byte> EndsWord = SearchValues.Create(",]} \t\r\n"u8);

    private readonly JsonStringReader _string = new();
    private bool _isInWord;
    private bool _isInBracket;
    private long _line = 1;
    private long _column = 1;

    /// <summary>The first byte of the current token; 0 before the first token.</summary>
    public byte First { get; private set; }

    /// <summary>Where the current token begins.</summary>
    public JsonPlace Place { get; private set; }

    /// <summary>The current token as it was written.</summary>
    public ShortText Raw { get; } = new();

    public bool IsInString => _string.IsOpen;

    /// <summary>Takes the next step from the text.</summary>
    /// <param name="text">Loses what is read.</param>
    /// <param name="characters">The next characters of a string, with <see cref="JsonStep.Characters"/>.</param>
    /// <exception cref="JsonRefusedException">A string has an invalid character.</exception>
    public JsonStep Next(ref ReadOnlySpan<byte> text, out ReadOnlySpan<byte> characters)
    {
        characters = default;
        if (_isInBracket)
        {
            _isInBracket = false;
            return JsonStep.End;
        }

        if (text.IsEmpty)
            return JsonStep.NeedsMore;
        if (!_string.IsOpen)
            return _isInWord ? ContinueWord(ref text) : Begin(ref text);
        characters = _string.Read(text, out int used);
        Take(ref text, used);
        return _string.IsOpen ? JsonStep.Characters : JsonStep.End;
    }

    private JsonStep Begin(ref ReadOnlySpan<byte> text)
    {
        for (; text is [(byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n' or (byte)',' or (byte)':', ..]; text = text[1..])
        {
            // Go counts from the first token.
            if (First != 0)
                (_line, _column) = text[0] == '\n' ? (_line + 1, 1) : (_line, _column + 1);
        }

        if (text.IsEmpty)
            return JsonStep.NeedsMore;
        First = text[0];
        Place = new JsonPlace(_line, _column);
        Raw.Clear();
        Take(ref text, 1);
        if (First == '"')
            _string.Open(Place);
        else if (First is (byte)'{' or (byte)'}' or (byte)'[' or (byte)']')
            _isInBracket = true;
        else
            _isInWord = true;
        return JsonStep.Begin;
    }

    private JsonStep ContinueWord(ref ReadOnlySpan<byte> text)
    {
        int end = text.IndexOfAny(EndsWord);
        _isInWord = end < 0;
        Take(ref text, _isInWord ? text.Length : end);
        return _isInWord ? JsonStep.NeedsMore : JsonStep.End;
    }

    private void Take(ref ReadOnlySpan<byte> text, int count)
    {
        ReadOnlySpan<byte> taken = text[..count];
        text = text[count..];
        Raw.Append(taken);
        _column += count;
        if (Ascii.IsValid(taken))
            return;
        // Columns count characters, so the bytes that continue one do not count.
        foreach (byte one in taken)
            _column -= (one & 0xc0) == 0x80 ? 1 : 0;
    }
}

/// <summary>What <see cref="JsonTokens"/> has found.</summary>
internal enum JsonStep
{
    /// <summary>The text is used up.</summary>
    NeedsMore,

    /// <summary>A token begins.</summary>
    Begin,

    /// <summary>A string goes on.</summary>
    Characters,

    /// <summary>The token is complete.</summary>
    End,
}

/// <summary>A place in a JSON text, for refusals with the texts of Go's protojson.</summary>
internal readonly record struct JsonPlace(long Line, long Column)
{
    public JsonRefusedException SyntaxError(string what) => new(string.Create(CultureInfo.InvariantCulture, $"proto: syntax error (line {Line}:{Column}): {what}"));

    public JsonRefusedException Error(string what) => new(string.Create(CultureInfo.InvariantCulture, $"proto: (line {Line}:{Column}): {what}"));
}

/// <summary>The beginning of a text: enough for any name or number, and for a refusal to quote.</summary>
internal sealed class ShortText
{
    private const int BytesMin = 64, BytesMax = 4096;

    private byte[] _bytes = [];
    private int _length;

    public ReadOnlySpan<byte> Span => _bytes.AsSpan(0, _length);

    /// <summary>True if the text is longer than <see cref="Span"/>.</summary>
    public bool IsCut { get; private set; }

    public void Clear() => (_length, IsCut) = (0, false);

    public void Append(ReadOnlySpan<byte> text)
    {
        int count = Math.Min(text.Length, BytesMax - _length);
        IsCut |= count < text.Length;
        if (_length + count > _bytes.Length)
            Array.Resize(ref _bytes, Math.Clamp(Math.Max(_length + count, 2 * _bytes.Length), BytesMin, BytesMax));
        text[..count].CopyTo(_bytes.AsSpan(_length));
        _length += count;
    }

    public override string ToString() => Encoding.UTF8.GetString(Span) + (IsCut ? "..." : "");
}
