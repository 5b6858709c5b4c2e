using System.Globalization;
using System.Text;

namespace Tenet.Foundation.Text;

/// <summary>The escapes of Go's JSON encoder. System.Text.Json escapes other characters, and writes their digits in upper case.</summary>
internal static class GoJsonEscapes
{
    private static readonly string[] Controls = [.. Enumerable.Range(0, ' ').Select(static code => @"\u" + code.ToString("x4", CultureInfo.InvariantCulture))];

    /// <summary>The escape of a character; null if it stands for itself.</summary>
    /// <param name="character">The character.</param>
    /// <param name="html">True for Go's default, which is safe inside HTML.</param>
    public static string? Of(char character, bool html) => character switch
    {
        '"' => "\\\"",
        '\\' => @"\\",
        '\b' => @"\b",
        '\f' => @"\f",
        '\n' => @"\n",
        '\r' => @"\r",
        '\t' => @"\t",
        < ' ' => Controls[character],
        _ when !html => null,
        '<' => @"\u003c",
        '>' => @"\u003e",
        '&' => @"\u0026",
        '\u2028' => @"\u2028",
        '\u2029' => @"\u2029",
        _ => null,
    };

    /// <summary>Appends a string in quotes, as Go does by default.</summary>
    /// <param name="json">Gets the string.</param>
    /// <param name="text">The string.</param>
    /// <param name="replacement">What is written for a single surrogate, which stands for a byte that is not UTF-8.</param>
    public static void Quote(StringBuilder json, string text, string replacement = @"\ufffd")
    {
        json.Append('"');
        for (int at = 0; at < text.Length; at++)
        {
            if (Of(text[at], html: true) is { } escape)
                json.Append(escape);
            else if (!char.IsSurrogate(text[at]))
                json.Append(text[at]);
            else if (char.IsSurrogatePair(text, at))
                json.Append(text[at]).Append(text[++at]);
            else
                json.Append(replacement);
        }

        json.Append('"');
    }
}
