using Tenet.Foundation.Text;

namespace Tenet.CommandLine;

/// <summary>
/// Converts bytes to text and back without loss, as <see cref="ByteText"/> does, so that any bytes can be a key in arguments and output.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RawText
{
    /// <summary>Converts bytes to text.</summary>
    public static string Decode(ReadOnlySpan<byte> bytes) => ByteText.Decode(bytes);

    /// <summary>Converts a text to bytes.</summary>
    public static byte[] Encode(string text) => ByteText.Encode(text);

    /// <summary>Converts a text to bytes in <paramref name="bytes"/> and returns their number.</summary>
    public static int Encode(ReadOnlySpan<char> text, Span<byte> bytes) => ByteText.Encode(text, bytes);
}
