using System.Text;
using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>Reads the text of a configuration file: UTF-8, or UTF-16 with a byte order mark.</summary>
internal static class ConfigurationText
{
    /// <exception cref="FlagsRefusedException">The file cannot be read, or is not text.</exception>
    public static string Read(string path)
    {
        byte[] bytes;
        try
        {
            bytes = File.ReadAllBytes(path);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new FlagsRefusedException($"open {path}: no such file or directory");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new FlagsRefusedException($"open {path}: {unreadable.Message}");
        }

        (Encoding encoding, int mark) = bytes switch
        {
            [0xff, 0xfe, ..] => (new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true), 2),
            [0xfe, 0xff, ..] => (new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true), 2),
            [0xef, 0xbb, 0xbf, ..] => (new UTF8Encoding(false, throwOnInvalidBytes: true), 3),
            _ => ((Encoding)new UTF8Encoding(false, throwOnInvalidBytes: true), 0),
        };
        string text;
        try
        {
            text = encoding.GetString(bytes, mark, bytes.Length - mark);
        }
        catch (DecoderFallbackException malformed)
        {
            throw new FlagsRefusedException($"{path}, line {LineAt(bytes, mark + malformed.Index)}: not UTF-8; save the file in that encoding");
        }

        int control = IndexOfControl(text);
        return control < 0
            ? text
            : throw new FlagsRefusedException($"{path}, line {text.AsSpan(0, control).Count('\n') + 1}: control characters are not allowed (U+{(int)text[control]:X4})");
    }

    private static int IndexOfControl(string text)
    {
        for (int at = 0; at < text.Length; at++)
        {
            if (char.IsControl(text[at]) && text[at] is not ('\t' or '\n' or '\r' or '\u0085'))
                return at;
        }

        return -1;
    }

    private static int LineAt(byte[] bytes, int index) => bytes.AsSpan(0, Math.Clamp(index, 0, bytes.Length)).Count((byte)'\n') + 1;
}
