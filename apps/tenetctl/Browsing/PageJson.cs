using System.Buffers;
using Tenet.Json;
using Tenet.Protocol.Calls;

namespace Tenet.Ctl.Browsing;

/// <summary>Turns the JSON of the page into protobuf and back, exactly as a member's gateway does.</summary>
internal static class PageJson
{
    /// <summary>A codec for messages that are encoded already.</summary>
    public static IMessageCodec<byte[]> Codec { get; } = new Encoded();

    /// <summary>Reads the requests in a body, one after another. An empty body is one empty request.</summary>
    /// <exception cref="JsonRefusedException">It is not the JSON of such messages.</exception>
    public static List<byte[]> ReadRequests(ReadOnlySpan<byte> body, MessageShape shape)
    {
        List<byte[]> requests = [];
        JsonScanner scanner = new();
        ScanOutcome outcome;
        while ((outcome = scanner.Feed(body, out int length)) == ScanOutcome.Complete)
        {
            using WireBuffer message = new();
            JsonMessageReader.Read(body[..length], shape, message);
            requests.Add(message.Written.ToArray());
            body = body[length..];
            scanner.Reset();
        }

        if (outcome == ScanOutcome.Refused)
            throw new JsonRefusedException(scanner.Refusal);
        if (!scanner.IsBlank)
            throw new JsonRefusedException("unexpected EOF");
        return requests.Count > 0 ? requests : [[]];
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
