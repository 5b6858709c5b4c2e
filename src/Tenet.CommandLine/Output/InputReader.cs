using System.Buffers;

namespace Tenet.CommandLine;

/// <summary>Reads lines or the whole input. Bytes that are not UTF-8 are kept without loss (<see cref="RawText"/>).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InputReader(Stream stream)
{
    private const int BufferSize = 4096;

    /// <summary>The buffered stream.</summary>
    internal Stream Stream { get; } = Buffered(stream);

    /// <summary>Reads the next line without its line break; null at the end of the input.</summary>
    public string? ReadLine()
    {
        string? line = ReadLine(out bool ended);
        return ended && line is { Length: 0 } ? null : line?.TrimEnd('\r');
    }

    /// <summary>
    /// Reads the next line without its line feed. <paramref name="ended"/> is true if the input ended before a line feed.
    /// </summary>
    public string ReadLine(out bool ended)
    {
        ArrayBufferWriter<byte> line = new();
        int next;
        while ((next = Stream.ReadByte()) >= 0 && next != '\n')
            line.Write([(byte)next]);
        ended = next < 0;
        return RawText.Decode(line.WrittenSpan);
    }

    /// <summary>Reads the rest of the input.</summary>
    public byte[] ReadAll()
    {
        using MemoryStream all = new();
        Stream.CopyTo(all);
        return all.ToArray();
    }

    private static BufferedStream Buffered(Stream stream) => new(stream, BufferSize);
}
