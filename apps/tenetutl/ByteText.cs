using System.Text;
using Tenet.CommandLine;
using Tenet.Foundation.Hashes;
using Tenet.Offline;

namespace Tenet.Utl;

/// <summary>Formats and parses bytes in the formats of bbolt's commands.</summary>
internal static class ByteText
{
    public const string Formats = "auto|ascii-encoded|hex|bytes|redacted";

    /// <summary>Formats bytes.</summary>
    /// <exception cref="OfflineException">The format is unknown.</exception>
    public static string Format(ReadOnlySpan<byte> bytes, string format) => format switch
    {
        "ascii-encoded" => GoQuote.Bytes(bytes),
        "hex" => Convert.ToHexStringLower(bytes),
        "bytes" => RawText.Decode(bytes),
        "auto" => IsPrintable(bytes) ? Encoding.UTF8.GetString(bytes) : Convert.ToHexStringLower(bytes),
        "redacted" => $"<redacted len:{bytes.Length} sha256:{Convert.ToHexStringLower(Sha256.Of(bytes))}>",
        _ => throw new OfflineException($"formatBytes: unsupported format: {format}"),
    };

    /// <summary>Parses a text.</summary>
    /// <exception cref="OfflineException">The text is malformed, or the format is unknown.</exception>
    public static byte[] Parse(string text, string format)
    {
        switch (format)
        {
            case "ascii-encoded":
                return RawText.Encode(text);
            case "hex":
                try
                {
                    return Convert.FromHexString(text);
                }
                catch (FormatException malformed)
                {
                    throw new OfflineException($"encoding/hex: invalid hexadecimal: {text}", malformed);
                }

            default:
                throw new OfflineException($"parseBytes: unsupported format: {format}");
        }
    }

    /// <summary>True if all characters are printable.</summary>
    public static bool IsPrintable(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(bytes, out Rune rune, out int length) != System.Buffers.OperationStatus.Done || !GoQuote.IsPrintable(rune))
                return false;
            bytes = bytes[length..];
        }

        return true;
    }
}
