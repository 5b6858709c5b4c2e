using System.Buffers;
using System.Text;

namespace Tenet.CommandLine;

/// <summary>
/// Writes text and bytes to a stream; keys and values are written unchanged. The output is buffered: flush it if a reader waits for it.
/// Threads may write side by side, and each line stays whole.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OutputWriter(Stream stream)
{
    private const int BufferSize = 32 * 1024;

    private readonly Lock _lock = new();

    /// <summary>The buffered stream. While one thread uses it, no other may write.</summary>
    public Stream Stream { get; } = Buffered(stream);

    /// <summary>Writes a text.</summary>
    public void Write(ReadOnlySpan<char> text)
    {
        byte[] bytes = ArrayPool<byte>.Shared.Rent(Encoding.UTF8.GetMaxByteCount(text.Length));
        Write(bytes.AsSpan(0, RawText.Encode(text, bytes)));
        ArrayPool<byte>.Shared.Return(bytes);
    }

    /// <summary>Writes bytes unchanged.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
            Stream.Write(bytes);
    }

    /// <summary>Writes a text and a line feed.</summary>
    public void Line(ReadOnlySpan<char> text = default)
    {
        lock (_lock)
        {
            Write(text);
            Stream.WriteByte((byte)'\n');
        }
    }

    /// <summary>Writes bytes and a line feed.</summary>
    public void Line(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            Stream.Write(bytes);
            Stream.WriteByte((byte)'\n');
        }
    }

    /// <summary>Writes buffered data to the underlying stream.</summary>
    public void Flush()
    {
        lock (_lock)
            Stream.Flush();
    }

    private static BufferedStream Buffered(Stream stream) => new(stream, BufferSize);
}
