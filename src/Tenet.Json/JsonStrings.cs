using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Tenet.Foundation.Text;

namespace Tenet.Json;

/// <summary>Strings as JSON, in Go's two ways of escaping them.</summary>
internal static class JsonStrings
{
    private static readonly SearchValues<byte> Escaped = SearchValues.Create(EscapedAscii(html: false));

    /// <summary>0xe2 begins the two line separators of Unicode, and other characters too.</summary>
    private static readonly SearchValues<byte> EscapedForHtml = SearchValues.Create([.. EscapedAscii(html: true), 0xe2]);

    /// <summary>Writes a string of UTF-8 in quotes.</summary>
    /// <param name="output">Receives the JSON.</param>
    /// <param name="text">The string.</param>
    /// <param name="html">True to escape HTML's special characters too. That is done in the frames of streams, but not in single responses.</param>
    public static void Write(JsonOutput output, ReadOnlySpan<byte> text, bool html)
    {
        // Names can contain any bytes, but JSON must be valid UTF-8.
        if (!Utf8.IsValid(text))
            text = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(text));
        output.Write((byte)'"');
        while (text.Length > 0)
        {
            int plain = text.IndexOfAny(html ? EscapedForHtml : Escaped);
            output.Write(plain < 0 ? text : text[..plain]);
            if (plain < 0)
                break;
            text = text[plain..];
            text = text[WriteSpecial(output, text, html)..];
        }

        output.Write((byte)'"');
    }

    public static void Write(JsonOutput output, string text, bool html) => Write(output, Encoding.UTF8.GetBytes(text), html);

    /// <returns>The number of bytes consumed from the text.</returns>
    private static int WriteSpecial(JsonOutput output, ReadOnlySpan<byte> text, bool html)
    {
        Rune.DecodeFromUtf8(text, out Rune first, out int length);
        if (GoJsonEscapes.Of((char)first.Value, html) is { } escape)
            output.Advance(Encoding.ASCII.GetBytes(escape, output.GetSpan(escape.Length)));
        else
            output.Write(text[..length]);
        return length;
    }

    private static byte[] EscapedAscii(bool html) => [.. from code in Enumerable.Range(0, 0x80) where GoJsonEscapes.Of((char)code, html) is not null select (byte)code];
}
