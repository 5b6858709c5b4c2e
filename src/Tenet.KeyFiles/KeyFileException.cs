using System.Text;
using Tenet.Foundation.Text;

namespace Tenet.KeyFiles;

/// <summary>A file is refused. The message may name a key, but never shows a value, which may be a secret.</summary>
internal sealed class KeyFileException(string message) : Exception(message)
{
    private const int ShownBytesMax = 120;

    public KeyFileException(long line, string cause)
        : this($"line {line}: {cause}") => Line = line;

    /// <summary>Null if the file is refused as a whole.</summary>
    public long? Line { get; }

    public KeyFileProblem Problem { get; init; }

    public static KeyFileException Empty() => new(1, "The file is empty, or has only comments.");

    public static string Quote(string name) => Quote(Encoding.UTF8.GetBytes(name));

    /// <summary>Quotes the beginning of a key for a message, in one line of visible characters.</summary>
    public static string Quote(ReadOnlySpan<byte> key)
    {
        StringBuilder text = new("\"");
        foreach (char one in ByteText.Decode(key[..Math.Min(key.Length, ShownBytesMax)]))
        {
            bool isByte = char.IsLowSurrogate(one) && !char.IsHighSurrogate(text[^1]);
            _ = isByte ? text.Append(@"\x").Append(((byte)one).ToString("x2", null)) : text.Append(QuotedText.EscapeOf(one) ?? one.ToString());
        }

        return text.Append(key.Length > ShownBytesMax ? "\"..." : "\"").ToString();
    }
}

/// <summary>The kinds of refusals that have different ways out.</summary>
internal enum KeyFileProblem
{
    /// <summary>The file must be corrected.</summary>
    Invalid,

    /// <summary>The file exceeds its <see cref="KeyFileLimits"/>.</summary>
    TooLarge,

    /// <summary>The file can be read once somebody chooses a <see cref="MarkMeaning"/>.</summary>
    MarkInDoubt,
}
