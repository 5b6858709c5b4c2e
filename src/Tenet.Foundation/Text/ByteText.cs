using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Tenet.Foundation.Text;

/// <summary>
/// Converts bytes to a string and back without loss. A byte that is not valid UTF-8 becomes a lone low surrogate (U+DC00 plus the byte),
/// which valid text never contains. Different bytes therefore give different strings. This is needed because Go strings are bytes, and etcd
/// accepts any bytes as names and passwords.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ByteText
{
    private const char EscapeBase = '\uDC00';
    private const char FirstEscape = (char)(EscapeBase + 0x80);
    private const char LastEscape = (char)(EscapeBase + 0xFF);
    private const int Utf8BytesPerCharMax = 3;

    /// <summary>Converts bytes to a string.</summary>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
            return Encoding.UTF8.GetString(bytes);

        StringBuilder text = new(bytes.Length);
        Span<char> pair = stackalloc char[2];
        while (!bytes.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(bytes, out Rune rune, out int consumed) == OperationStatus.Done)
            {
                text.Append(pair[..rune.EncodeToUtf16(pair)]);
            }
            else
            {
                consumed = 1;
                text.Append((char)(EscapeBase + bytes[0]));
            }

            bytes = bytes[consumed..];
        }

        return text.ToString();
    }

    /// <summary>Converts a string to bytes. Surrogates that do not stand for a byte become U+FFFD, as usual in .NET.</summary>
    public static byte[] Encode(string text)
    {
        if (IsUtf16(text))
            return Encoding.UTF8.GetBytes(text);
        byte[] bytes = new byte[text.Length * Utf8BytesPerCharMax];
        Array.Resize(ref bytes, Encode(text, bytes));
        return bytes;
    }

    /// <summary>Converts a string to bytes in <paramref name="bytes"/>, which must have three bytes for each character.</summary>
    /// <returns>The number of bytes.</returns>
    public static int Encode(ReadOnlySpan<char> text, Span<byte> bytes)
    {
        int written = 0;
        while (!text.IsEmpty)
        {
            if (Rune.DecodeFromUtf16(text, out Rune rune, out int consumed) != OperationStatus.Done && text[0] is >= FirstEscape and <= LastEscape)
                bytes[written++] = (byte)(text[0] - EscapeBase);
            else
                written += rune.EncodeToUtf8(bytes[written..]);
            text = text[consumed..];
        }

        return written;
    }

    /// <summary>True if the string certainly contains no escaped byte and can be encoded like any other text.</summary>
    public static bool IsUtf16(ReadOnlySpan<char> text) => !text.ContainsAnyInRange(FirstEscape, LastEscape);
}
