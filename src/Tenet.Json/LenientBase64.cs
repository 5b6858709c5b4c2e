using System.Buffers;
using System.Buffers.Text;

namespace Tenet.Json;

/// <summary>Decodes base64 as gateways accept it: either alphabet, with or without padding. Line ends are ignored.</summary>
internal static class LenientBase64
{
    /// <summary>Decodes into <paramref name="output"/>, which must have three bytes for every four characters, rounded up.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> text, Span<byte> output, out int written)
    {
        // The fast path, for what most callers send. Text with white space uses the slow path, because the library skips more than is allowed here.
        if (text.Length % 4 == 0
            && text.IndexOfAny(" \t\r\n"u8) < 0
            && Base64.DecodeFromUtf8(text, output, out int consumed, out written) == OperationStatus.Done
            && consumed == text.Length)
        {
            return true;
        }

        bool url = text.IndexOfAny((byte)'-', (byte)'_') >= 0;
        bool padded = text.Length % 4 == 0;
        uint bits = 0;
        int digits = 0;
        written = 0;
        int at = 0;
        for (; at < text.Length && text[at] != '='; at++)
        {
            if (text[at] is (byte)'\r' or (byte)'\n')
                continue;
            if (ValueOf(text[at], url) is not { } value)
                return false;
            bits = (bits << 6) | value;
            if (++digits == 4)
            {
                output[written++] = (byte)(bits >> 16);
                output[written++] = (byte)(bits >> 8);
                output[written++] = (byte)bits;
                digits = 0;
            }
        }

        if (digits == 1 || !IsPadding(text[at..], padded && digits > 0 ? 4 - digits : 0))
            return false;
        if (digits >= 2)
            output[written++] = (byte)(bits >> ((6 * digits) - 8));
        if (digits == 3)
            output[written++] = (byte)(bits >> 2);
        return true;
    }

    private static bool IsPadding(ReadOnlySpan<byte> rest, int expected)
    {
        foreach (byte one in rest)
        {
            if (one == '=')
                expected--;
            else if (one is not ((byte)'\r' or (byte)'\n'))
                return false;
        }

        return expected == 0;
    }

    private static uint? ValueOf(byte one, bool url) => one switch
    {
        >= (byte)'A' and <= (byte)'Z' => (uint)(one - 'A'),
        >= (byte)'a' and <= (byte)'z' => (uint)(one - 'a' + 26),
        >= (byte)'0' and <= (byte)'9' => (uint)(one - '0' + 52),
        (byte)'+' when !url => 62,
        (byte)'/' when !url => 63,
        (byte)'-' when url => 62,
        (byte)'_' when url => 63,
        _ => null,
    };
}
