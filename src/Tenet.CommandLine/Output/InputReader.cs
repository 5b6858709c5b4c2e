using System.Buffers;

namespace Tenet.CommandLine;

/// <summary>Reads lines or the whole input. Bytes that are not UTF-8 are kept without loss (<see cref="RawText"/>).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InputReader(Stream stream)
{
    /// <summary>The limit for one line, and for the whole input, unless a command names another.</summary>
    internal const int StandardBytesMax = 8 << 20;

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
    /// <exception cref="CommandException">The line is too long.</exception>
    public string ReadLine(out bool ended) => ReadLine(StandardBytesMax, out ended) ?? throw TooLong(StandardBytesMax);

    /// <summary>Reads the rest of the input.</summary>
    /// <exception cref="CommandException">It is too long.</exception>
    public byte[] ReadAll() => ReadAll(StandardBytesMax) ?? throw TooLong(StandardBytesMax);

    /// <returns>Null as soon as the line is longer than the limit.</returns>
    internal string? ReadLine(int bytesMax, out bool ended)
    {
        ArrayBufferWriter<byte> line = new();
        int next;
        while ((next = Stream.ReadByte()) >= 0 && next != '\n' && line.WrittenCount <= bytesMax)
            line.Write([(byte)next]);
        ended = next < 0;
        return line.WrittenCount <= bytesMax ? RawText.Decode(line.WrittenSpan) : null;
    }

    /// <returns>Null as soon as the input is longer than the limit.</returns>
    internal byte[]? ReadAll(int bytesMax)
    {
        ArrayBufferWriter<byte> all = new();
        while (all.WrittenCount <= bytesMax && Stream.Read(all.GetSpan(BufferSize)[..BufferSize]) is > 0 and int count)
            all.Advance(count);
        return all.WrittenCount <= bytesMax ? all.WrittenSpan.ToArray() : null;
    }

    private static CommandException TooLong(int bytesMax) => new(ExitCode.InvalidInput, $"standard input has more than {bytesMax >> 20} MiB in one piece. Check what is piped into this command");

    private static BufferedStream Buffered(Stream stream) => new(stream, BufferSize);
}
