using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Tenet.KeyFiles;

/// <summary>Gets the text of a file in any Unicode encoding. It never guesses a code page, and never replaces a character.</summary>
internal static class FileText
{
    /// <summary>The control characters that text does not have.</summary>
    public static readonly SearchValues<byte> Controls =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Where(static one => one is not ('\t' or '\n' or '\r')).Select(static one => (byte)one)]);

    /// <summary>The text in UTF-8, without a byte order mark, and with LF at the ends of lines.</summary>
    /// <exception cref="KeyFileException">The file is not Unicode text.</exception>
    public static ReadOnlyMemory<byte> Of(ReadOnlyMemory<byte> file)
    {
        ReadOnlyMemory<byte> text = WideEncodingOf(file.Span) is { } wide ? Narrow(file.Span, wide) : file;
        text = WithLineFeeds(text.Span.StartsWith("\uFEFF"u8) ? text["\uFEFF"u8.Length..] : text);
        Check(text.Span);
        return text;
    }

    /// <summary>The number of the line that has this offset, from 1.</summary>
    public static int LineAt(ReadOnlySpan<byte> text, int offset) => text[..offset].Count((byte)'\n') + 1;

    /// <summary>By the byte order mark, or by the zeros of the first character (YAML 1.2, 5.2). Null means UTF-8.</summary>
    private static Encoding? WideEncodingOf(ReadOnlySpan<byte> file) => file switch
    {
        [0, 0, 0xFE, 0xFF, ..] or [0, 0, 0, _, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true),
        [0xFF, 0xFE, 0, 0, ..] or [_, 0, 0, 0, ..] => new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true),
        [0xFE, 0xFF, ..] or [0, _, ..] => new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true),
        [0xFF, 0xFE, ..] or [_, 0, ..] => new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true),
        _ => null,
    };

    private static byte[] Narrow(ReadOnlySpan<byte> file, Encoding encoding)
    {
        try
        {
            return Encoding.UTF8.GetBytes(encoding.GetString(file));
        }
        catch (DecoderFallbackException problem)
        {
            string before = Encoding.GetEncoding(encoding.CodePage).GetString(file[..Math.Clamp(problem.Index, 0, file.Length)]);
            throw new KeyFileException(before.AsSpan().Count('\n') + 1, $"The file begins as {encoding.WebName.ToUpperInvariant()}, but is damaged here. Save it as UTF-8.");
        }
    }

    private static ReadOnlyMemory<byte> WithLineFeeds(ReadOnlyMemory<byte> text)
    {
        if (!text.Span.Contains((byte)'\r'))
            return text;
        byte[] plain = new byte[text.Length];
        int length = 0;
        byte previous = 0;
        foreach (byte one in text.Span)
        {
            if (one != '\n' || previous != '\r')
                plain[length++] = one == '\r' ? (byte)'\n' : one;
            previous = one;
        }

        return plain.AsMemory(0, length);
    }

    private static void Check(ReadOnlySpan<byte> text)
    {
        if (!Utf8.IsValid(text))
        {
            int at = 0;
            while (Rune.DecodeFromUtf8(text[at..], out _, out int length) == OperationStatus.Done)
                at += length;
            throw new KeyFileException(LineAt(text, at), $"The byte 0x{text[at]:X2} is not UTF-8. The file may be in Windows-1252 or another code page. Save it as UTF-8.");
        }

        int control = text.IndexOfAny(Controls);
        if (control >= 0)
            throw new KeyFileException(LineAt(text, control), $@"A control character is not allowed here. Remove it, or write \u{text[control]:x4} within double quotes.");
    }
}
