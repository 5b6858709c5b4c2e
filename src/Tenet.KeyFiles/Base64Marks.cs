using System.Buffers;
using System.Buffers.Text;
using System.Text.Unicode;

namespace Tenet.KeyFiles;

/// <summary>What a value that begins with <c>base64:</c> is.</summary>
internal enum MarkMeaning
{
    /// <summary>The file must show it.</summary>
    Unknown,

    /// <summary>Text, as it is written.</summary>
    Text,

    /// <summary>The bytes that the rest stands for.</summary>
    Bytes,
}

/// <summary>
/// Decides what the values of one file that begin with <c>base64:</c> mean. Earlier exports of the console mark bytes so, always in double quotes.
/// Laravel and others keep secret keys so, and need the text. Form and content must agree on one of the two, for all such values of the file.
/// </summary>
internal sealed class Base64Marks
{
    public const string Mark = "base64:";

    private readonly List<int> _entries = [];
    private bool _mayBeExport = true;
    private bool _mayBeSecrets = true;
    private bool _hasOtherSizes;

    /// <summary>The meaning that an option names; null if it names none.</summary>
    public static MarkMeaning? MeaningOf(string option) => option switch
    {
        "" => MarkMeaning.Unknown,
        "text" => MarkMeaning.Text,
        "bytes" => MarkMeaning.Bytes,
        _ => null,
    };

    public static bool IsMarked(ReadOnlySpan<byte> text) => text.StartsWith("base64:"u8);

    /// <summary>True for the bytes that an export marks.</summary>
    public static bool IsNeeded(ReadOnlySpan<byte> bytes) => IsMarked(bytes) || !Utf8.IsValid(bytes);

    /// <summary>Null if the text is not base64.</summary>
    public static byte[]? Decode(ReadOnlySpan<byte> text)
    {
        if (!Base64.IsValid(text, out int length))
            return null;
        byte[] bytes = new byte[length];
        return Base64.DecodeFromUtf8(text, bytes, out _, out _) == OperationStatus.Done ? bytes : null;
    }

    /// <summary>The bytes that an export writes as this text; null if it writes none so.</summary>
    public static byte[]? Exported(ReadOnlySpan<byte> text)
    {
        if (!IsMarked(text) || text.ContainsAny(" \t\r\n"u8))
            return null;
        return Decode(text[Mark.Length..]) is { } bytes && IsNeeded(bytes) ? bytes : null;
    }

    /// <summary>Notes a marked value.</summary>
    /// <param name="entry">Its place among the entries.</param>
    /// <param name="value">The value as it is written.</param>
    /// <param name="isQuoted">Whether it is in double quotes.</param>
    /// <param name="keyIsQuoted">Whether its key is.</param>
    public void Add(int entry, byte[] value, bool isQuoted, bool keyIsQuoted)
    {
        _entries.Add(entry);
        byte[]? bytes = Exported(value);
        bool hasSizeOfSecret = bytes?.Length is 16 or 24 or 32 or 48 or 64 && !IsMarked(bytes);
        _mayBeExport &= bytes is not null && isQuoted && (keyIsQuoted || !hasSizeOfSecret);
        _mayBeSecrets &= hasSizeOfSecret && !isQuoted;
        _hasOtherSizes |= !hasSizeOfSecret;
    }

    /// <summary>Decodes the marked values if they are bytes. Returns a note about what was done; null if there are none.</summary>
    /// <exception cref="KeyFileException">Their meaning is in doubt, or one of them cannot be decoded.</exception>
    public string? Apply(List<KeyFileEntry> entries, MarkMeaning meaning)
    {
        if (_entries.Count == 0)
            return null;
        KeyFileEntry first = entries[_entries[0]];
        string which = $"{_entries.Count:N0}, the first in line {first.Line}";
        if ((meaning == MarkMeaning.Unknown ? Decide(first) : meaning) == MarkMeaning.Text)
            return $"Values that begin with \"{Mark}\" are kept as written ({which}).";
        foreach (int at in _entries)
        {
            KeyFileEntry entry = entries[at];
            byte[] bytes = Decode(entry.Value.AsSpan(Mark.Length))
                ?? throw new KeyFileException(entry.Line, $"The value of {KeyFileException.Quote(entry.Key)} begins with \"{Mark}\", but the rest is not base64.");
            entries[at] = entry with { Value = bytes };
        }

        return $"Values that begin with \"{Mark}\" are decoded to bytes, as earlier exports of the console mean them ({which}).";
    }

    private MarkMeaning Decide(KeyFileEntry first)
    {
        if (_mayBeSecrets)
            return MarkMeaning.Text;
        if (_mayBeExport && _hasOtherSizes)
            return MarkMeaning.Bytes;
        throw new KeyFileException(first.Line, $"The value of {KeyFileException.Quote(first.Key)} begins with \"{Mark}\". "
            + "That is text for programs like Laravel, and stands for bytes in earlier exports of the console. The file does not show which is meant.")
        {
            Problem = KeyFileProblem.MarkInDoubt,
        };
    }
}
