using System.Globalization;

namespace Tenet.KeyFiles;

/// <summary>Text in double quotes, with only those escapes that JSON, YAML 1.1 and YAML 1.2 share.</summary>
internal static class QuotedText
{
    /// <summary>True for characters that YAML forbids or takes for line breaks, and those that change how others are shown.</summary>
    public static bool IsHidden(char one) => one is '\uFFFE' or '\uFFFF'
        || char.GetUnicodeCategory(one) is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;

    /// <summary>Null if the character stands for itself.</summary>
    public static string? EscapeOf(char one) => one switch
    {
        '"' => "\\\"",
        '\\' => @"\\",
        >= ' ' and <= '~' => null,
        '\n' => @"\n",
        '\r' => @"\r",
        '\t' => @"\t",
        _ => IsHidden(one) ? $@"\u{(int)one:x4}" : null,
    };

    public static void Write(TextWriter output, ReadOnlySpan<char> text)
    {
        output.Write('"');
        int written = 0;
        for (int at = 0; at < text.Length; at++)
        {
            if (EscapeOf(text[at]) is not { } escape)
                continue;
            output.Write(text[written..at]);
            output.Write(escape);
            written = at + 1;
        }

        output.Write(text[written..]);
        output.Write('"');
    }
}
