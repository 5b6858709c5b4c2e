using System.Buffers;
using System.Globalization;
using System.Text;

namespace Tenet.CommandLine;

/// <summary>Makes untrusted text, such as a server's response, safe for a terminal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TerminalText
{
    private static readonly SearchValues<char> Commands =
        SearchValues.Create([.. Enumerable.Range(0, 0xA0).Select(static one => (char)one).Where(static one => char.IsControl(one) && one is not ('\n' or '\t'))]);

    /// <summary>
    /// Escapes control characters (<c>\x1b</c>), so that a terminal shows them instead of interpreting them. Line breaks and tabs are kept.
    /// </summary>
    public static string Safe(string text)
    {
        if (text.AsSpan().IndexOfAny(Commands) < 0)
            return text;
        StringBuilder safe = new(text.Length + 16);
        foreach (char one in text)
        {
            if (Commands.Contains(one))
                safe.Append(CultureInfo.InvariantCulture, $"\\x{(int)one:x2}");
            else
                safe.Append(one);
        }

        return safe.ToString();
    }

    /// <summary>Gets a name or a key of <see cref="RawText"/> as one visible line. One with anything unprintable gets Go's escapes, and all others stay as they are.</summary>
    internal static string Name(string name) =>
        name.EnumerateRunes().All(static rune => rune != Rune.ReplacementChar && GoQuote.IsPrintable(rune)) ? name : GoQuote.Text(name)[1..^1];
}
