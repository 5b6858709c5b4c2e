using System.Text;

namespace Tenet.App.Checking;

/// <summary>Splits a value into words as systemd does: at white space, except in quotes and after a backslash.</summary>
internal static class UnitWords
{
    /// <exception cref="FormatException">A quote is not closed.</exception>
    public static List<string> Split(string text)
    {
        List<string> words = [];
        for (int at = 0; at < text.Length; at++)
        {
            if (!char.IsWhiteSpace(text[at]))
                words.Add(ReadWord(text, ref at));
        }

        return words;
    }

    private static string ReadWord(string text, ref int at)
    {
        StringBuilder word = new();
        char? quote = null;
        for (; at < text.Length && (quote is not null || !char.IsWhiteSpace(text[at])); at++)
        {
            if (text[at] == '\\' && at + 1 < text.Length)
                word.Append(Unescaped(text[++at]));
            else if (text[at] == quote)
                quote = null;
            else if (quote is null && text[at] is '"' or '\'')
                quote = text[at];
            else
                word.Append(text[at]);
        }

        return quote is null ? word.ToString() : throw new FormatException("a quote is not closed");
    }

    /// <summary>What a letter or a digit means depends on the setting and on systemd's version.</summary>
    private static char Unescaped(char escaped) => char.IsAsciiLetterOrDigit(escaped) ? MemberStart.Unknown : escaped;
}
