using System.Buffers;

namespace Tenet.Rpc.Listening;

/// <summary>Detects the protocol of a connection from its first bytes, as etcd's shared port does (docs/spec/api.md, 5.1). It has no side effects.</summary>
internal static class FirstBytes
{
    /// <summary>The maximum number of bytes that are searched for the end of an HTTP/1.x request line.</summary>
    private const int LineBytesMax = 8192;

    /// <summary>The number of bytes that identify HTTP/2.</summary>
    public static int PrefaceLength => Preface.Length;

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    public static FirstBytesVerdict Judge(in ReadOnlySequence<byte> bytes)
    {
        if (bytes.IsEmpty)
            return FirstBytesVerdict.NeedsMore;

        Span<byte> copy = stackalloc byte[64];
        int length = (int)Math.Min(bytes.Length, Preface.Length);
        bytes.Slice(0, length).CopyTo(copy);
        if (copy[..length].SequenceEqual(Preface[..length]))
            return length == Preface.Length ? FirstBytesVerdict.Http2 : FirstBytesVerdict.NeedsMore;
        // A method is a word of letters: what starts otherwise (a TLS hello, say) will not become a request line.
        if (!char.IsAsciiLetter((char)copy[0]))
            return FirstBytesVerdict.Refused;

        SequenceReader<byte> reader = new(bytes);
        if (!reader.TryReadTo(out ReadOnlySequence<byte> line, (byte)'\n'))
            return bytes.Length > LineBytesMax ? FirstBytesVerdict.Refused : FirstBytesVerdict.NeedsMore;
        return EndsWithVersion1(line) ? FirstBytesVerdict.Http1 : FirstBytesVerdict.Refused;
    }

    private static bool EndsWithVersion1(in ReadOnlySequence<byte> line)
    {
        const int TailBytes = 10; // " HTTP/1.1\r"
        Span<byte> tail = stackalloc byte[TailBytes];
        int length = (int)Math.Min(line.Length, TailBytes);
        line.Slice(line.Length - length).CopyTo(tail);
        ReadOnlySpan<byte> text = tail[..length].TrimEnd((byte)'\r');
        int space = text.LastIndexOf((byte)' ');
        return space >= 0 && (text[(space + 1)..].SequenceEqual("HTTP/1.1"u8) || text[(space + 1)..].SequenceEqual("HTTP/1.0"u8));
    }
}

/// <summary>The protocol that the first bytes of a connection indicate.</summary>
internal enum FirstBytesVerdict
{
    NeedsMore,
    Http1,
    Http2,
    Refused,
}
