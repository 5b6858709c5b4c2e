using System.Buffers;
using System.Text;

namespace Tenet.CommandLine;

/// <summary>
/// Writes text and bytes to a stream; keys and values are written unchanged. The output is buffered: flush it if a reader waits for it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OutputWriter(Stream stream)
{
    private const int BufferSize = 32 * 1024;
    /// <summary>The buffered stream.</summary>
    public Stream Stream { get; } = Buffered(stream);

    /// <summary>Writes a text.</summary>
    public void Write(ReadOnlySpan<char> text)
    {
        byte[] bytes = ArrayPool<byte>.Shared.Rent(Encoding.UTF8.GetMaxByteCount(text.Length));
        Stream.Write(bytes, 0, RawText.Encode(text, bytes));
        ArrayPool<byte>.Shared.Return(bytes);
    }

    /// <summary>Writes bytes unchanged.</summary>
    public void Write(ReadOnlySpan<byte> bytes) => Stream.Write(bytes);

    /// <summary>Writes a text and a line feed.</summary>
    public void Line(ReadOnlySpan<char> text = default)
    {
        Write(text);
        Stream.WriteByte((byte)'\n');
    }

    /// <summary>Writes bytes and a line feed.</summary>
    public void Line(ReadOnlySpan<byte> bytes)
    {
        Stream.Write(bytes);
        Stream.WriteByte((byte)'\n');
    }

    /// <summary>Writes buffered data to the underlying stream.</summary>
    public void Flush() => Stream.Flush();

    private static BufferedStream Buffered(Stream stream) => new(stream, BufferSize);
}
