using System.Text;
using Tenet.CommandLine;

namespace Tenet.Ctl.Usage;

/// <summary>Turns what strangers have chosen into one line of visible text, with Go's escapes.</summary>
internal static class PrintedText
{
    /// <summary>Escapes a name or key. Different bytes give different texts, and <see cref="TryParse"/> gets them back.</summary>
    public static string Name(ReadOnlySpan<byte> bytes)
    {
        // Spaces at the ends would be invisible, and several would look like the next column.
        string text = GoQuote.Bytes(bytes)[1..^1].Replace("  ", @" \x20", StringComparison.Ordinal);
        if (text.EndsWith(' '))
            text = text[..^1] + @"\x20";
        return text.StartsWith(' ') ? @"\x20" + text[1..] : text;
    }

    public static string Name(string text) => Name(RawText.Encode(text));

    /// <summary>Escapes a message. Its quotes and backslashes stay as they are.</summary>
    public static string Sentence(string text) =>
        string.Concat(text.EnumerateRunes().Select(static rune => GoQuote.IsPrintable(rune) ? rune.ToString() : GoQuote.Text(rune.ToString())[1..^1]));

    /// <summary>Gets the bytes of a name; null if a backslash starts no escape. Quotes and line breaks need not be escaped.</summary>
    public static byte[]? TryParse(string text)
    {
        StringBuilder quoted = new("\"");
        bool isEscaped = false;
        foreach (char one in text)
        {
            _ = one switch
            {
                '"' when !isEscaped => quoted.Append("\\\""),
                '\n' when !isEscaped => quoted.Append("\\n"),
                _ => quoted.Append(one),
            };
            isEscaped = one == '\\' && !isEscaped;
        }

        return GoUnquote.TryRead(quoted.Append('"').ToString(), out string value, out _) ? RawText.Encode(value) : null;
    }
}
