using System.Buffers;
using System.Net;
using Tenet.Json;
using Tenet.Protocol.Calls;

namespace Tenet.Ctl.Browsing;

/// <summary>Turns the JSON of the page into protobuf and back, exactly as a member's gateway does.</summary>
internal static class PageJson
{
    private const int PieceBytes = 16 * 1024;

    /// <summary>The memory of a request in the list without its bytes.</summary>
    private const int RequestBytes = 32;

    /// <summary>A codec for messages that are encoded already.</summary>
    public static IMessageCodec<byte[]> Codec { get; } = new Encoded();

    /// <summary>Reads the requests in a body, one after another, as the text arrives. An empty body is one empty request.</summary>
    /// <param name="request">Has the body.</param>
    /// <param name="shape">The type of the requests.</param>
    /// <param name="bytesMax">The limit for all requests together.</param>
    /// <param name="cancellation">Ends the wait for the body.</param>
    /// <returns>Null as soon as the body is known to be too large.</returns>
    /// <exception cref="JsonRefusedException">It is not the JSON of such messages.</exception>
    public static async Task<List<byte[]>?> ReadRequestsAsync(HttpListenerRequest request, MessageShape shape, int bytesMax, CancellationToken cancellation)
    {
        long textBytesLeft = JsonMessageReader.TextBytesPerByte * bytesMax;
        if (request.ContentLength64 > textBytesLeft)
            return null;
        List<byte[]> requests = [];
        byte[] piece = new byte[PieceBytes];
        Memory<byte> text = default;
        while (bytesMax >= 0)
        {
            using WireBuffer message = new(bytesMax);
            JsonMessageReader json = new(shape, message);
            JsonScanner scanner = new();
            for (bool isComplete = false; !isComplete;)
            {
                if (text.IsEmpty)
                    text = piece.AsMemory(0, await request.InputStream.ReadAsync(piece, cancellation));
                if (text.IsEmpty && !scanner.IsBlank)
                    throw new JsonRefusedException("unexpected EOF");
                if (text.IsEmpty)
                    return requests.Count > 0 ? requests : [[]];
                isComplete = json.Feed(scanner, text.Span, out int used);
                text = text[used..];
                textBytesLeft -= used;
                if (message.IsTooLong || textBytesLeft < 0)
                    return null;
            }

            json.End();
            bytesMax -= (int)message.Length + (requests.Count > 0 ? RequestBytes : 0);
            requests.Add(message.Written.ToArray());
        }

        return null;
    }

    /// <summary>The JSON of a response.</summary>
    /// <param name="message">The response.</param>
    /// <param name="shape">Its type.</param>
    /// <param name="isLine">True for a line of a stream.</param>
    public static byte[] Write(byte[] message, MessageShape shape, bool isLine)
    {
        using JsonOutput output = new();
        output.Write(isLine ? "{\"result\":"u8 : []);
        using JsonMessageWriter writer = new(output);
        writer.Begin(shape, html: isLine);
        writer.Write(message);
        writer.End();
        output.Write(isLine ? "}\n"u8 : []);
        return output.ToArray();
    }

    private sealed class Encoded : IMessageCodec<byte[]>
    {
        public byte[] Read(in ReadOnlySequence<byte> bytes) => bytes.ToArray();

        public int SizeOf(byte[] message) => message.Length;

        public void Write(byte[] message, Span<byte> output) => message.CopyTo(output);

        public void Write(byte[] message, IBufferWriter<byte> output) => output.Write(message);
    }
}
