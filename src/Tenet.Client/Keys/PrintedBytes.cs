using System.Buffers;
using System.Globalization;
using System.Text;

namespace Tenet.Client;

/// <summary>
/// Formats keys and values for logs and debuggers: as one line of text, shortened. Control characters are escaped, so that they cannot
/// affect a terminal.
/// </summary>
internal static class PrintedBytes
{
    private const int ShownMax = 256;

    public static string Of(ReadOnlySpan<byte> bytes) => Of(bytes, ShownMax);

    /// <summary>Escapes a sentence in the same way, and does not shorten it.</summary>
    public static string Line(string sentence) => Of(Encoding.UTF8.GetBytes(sentence), int.MaxValue);

    private static string Of(ReadOnlySpan<byte> bytes, int shownMax)
    {
        StringBuilder text = new(Math.Min(bytes.Length, shownMax));
        ReadOnlySpan<byte> rest = bytes;
        while (!rest.IsEmpty && bytes.Length - rest.Length < shownMax)
        {
            bool isText = Rune.DecodeFromUtf8(rest, out Rune rune, out int length) == OperationStatus.Done && !IsCommand(rune);
            if (isText)
                text.Append(rune);
            else if (rest[0] == '\n')
                text.Append("\\n");
            else
                AppendHex(text, rest[..length]);
            rest = rest[length..];
        }

        return rest.IsEmpty ? text.ToString() : text.Append(CultureInfo.InvariantCulture, $"… ({bytes.Length} bytes)").ToString();
    }

    private static void AppendHex(StringBuilder text, ReadOnlySpan<byte> bytes)
    {
        foreach (byte one in bytes)
            text.Append(CultureInfo.InvariantCulture, $"\\x{one:x2}");
    }

    private static bool IsCommand(Rune rune) => Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
