using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using Tenet.Protocol.Framing;

namespace Tenet.Json;

/// <summary>
/// Gets the characters of a string that <see cref="JsonScanner"/> has accepted, in UTF-8. A piece of text may end within an escape or a character.
/// Refusals have the texts of Go's protojson.
/// </summary>
internal sealed class JsonStringReader
{
    private const int EscapeLength = 6;

    /// <summary>The escape or the character that is being read. The longest is a pair of surrogates.</summary>
    private readonly byte[] _pending = new byte[2 * EscapeLength];
    private int _count;
    private JsonPlace _place;

    /// <summary>True between the quotes.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Begins a string after its first quote.</summary>
    public void Open(JsonPlace place) => (IsOpen, _place) = (true, place);

    /// <summary>Reads at least one byte. The result may be empty, and is valid until the next call.</summary>
    /// <exception cref="JsonRefusedException">The string has an invalid character.</exception>
    public ReadOnlySpan<byte> Read(ReadOnlySpan<byte> text, out int used)
    {
        if (_count == 0 && text[0] == '"')
        {
            (IsOpen, used) = (false, 1);
            return [];
        }

        used = _count == 0 ? PlainLength(text) : 0;
        if (used > 0)
            return text[..used];
        Rune? character = null;
        while (character is null && used < text.Length)
        {
            _pending[_count++] = text[used++];
            character = _pending[0] == '\\' ? Unescape() : Decode();
        }

        if (character is not { } whole)
            return [];
        _count = 0;
        return _pending.AsSpan(0, whole.EncodeToUtf8(_pending));
    }

    /// <summary>The length of the whole, valid characters before the next quote or escape.</summary>
    private static int PlainLength(ReadOnlySpan<byte> text)
    {
        int end = text.IndexOfAny((byte)'"', (byte)'\\');
        ReadOnlySpan<byte> plain = end < 0 ? text : text[..end];
        if (Utf8.IsValid(plain))
            return plain.Length;
        int valid = 0;
        while (Rune.DecodeFromUtf8(plain[valid..], out _, out int length) == OperationStatus.Done)
            valid += length;
        return valid;
    }

    private Rune? Decode() => Rune.DecodeFromUtf8(_pending.AsSpan(0, _count), out Rune character, out _) switch
    {
        OperationStatus.Done => character,
        OperationStatus.NeedMoreData => null,
        _ => throw _place.SyntaxError("invalid UTF-8 in string"),
    };

    private Rune? Unescape() => _count switch
    {
        2 when _pending[1] != 'u' => new Rune(_pending[1] switch { (byte)'b' => '\b', (byte)'f' => '\f', (byte)'n' => '\n', (byte)'r' => '\r', (byte)'t' => '\t', var same => (char)same }),
        EscapeLength when Rune.TryCreate(CodeAt(0), out Rune single) => single,
        2 * EscapeLength => Rune.TryCreate(CodeAt(0), CodeAt(EscapeLength), out Rune pair)
            ? pair
            : throw _place.SyntaxError($"invalid escape code {GoText.Quote(Encoding.UTF8.GetString(_pending.AsSpan(EscapeLength)))} in string"),
        _ => null,
    };

    /// <summary>The value of a <c>\u</c> escape; 0 if there is none.</summary>
    private char CodeAt(int at)
    {
        ReadOnlySpan<byte> escape = _pending.AsSpan(at, EscapeLength);
        return escape.StartsWith("\\u"u8) && Utf8Parser.TryParse(escape[2..], out ushort code, out int digits, 'x') && digits == 4 ? (char)code : '\0';
    }
}
