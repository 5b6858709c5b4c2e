using System.Text;
using Google.Protobuf;
using Tenet.Json;
using Tenet.Protocol.Calls;

namespace Tenet.Rpc.Tests.Gateway;

/// <summary>The JSON mapping without a server around it.</summary>
internal static class GatewayJson
{
    /// <summary>Reads one message as the gateway does, piece by piece.</summary>
    /// <exception cref="JsonRefusedException">The JSON is not a valid message.</exception>
    public static T? Read<T>(byte[] json, int pieceBytes = int.MaxValue)
        where T : class, IMessage<T>, new()
    {
        JsonScanner scanner = new();
        using WireBuffer wire = new();
        JsonMessageReader reader = new(MessageShape.Of(new T().Descriptor), wire);
        bool isComplete = false;
        for (int at = 0; at < json.Length && !isComplete; at += Math.Min(pieceBytes, json.Length - at))
            isComplete = reader.Feed(scanner, json.AsSpan(at, Math.Min(pieceBytes, json.Length - at)), out _);
        if (scanner.IsBlank)
            return null;
        if (!isComplete && !scanner.End())
            throw new JsonRefusedException("unexpected EOF");
        reader.End();
        return new MessageParser<T>(() => new T()).ParseChecked(wire.Written.Span);
    }

    public static T? Read<T>(string json)
        where T : class, IMessage<T>, new() => Read<T>(Encoding.UTF8.GetBytes(json));

    /// <summary>The refusal, which must be the same if the text comes byte by byte.</summary>
    public static string Refusal<T>(string json)
        where T : class, IMessage<T>, new()
    {
        string refusal = Assert.Throws<JsonRefusedException>(() => Read<T>(json)).Message;
        Assert.Equal(refusal, Assert.Throws<JsonRefusedException>(() => Read<T>(Encoding.UTF8.GetBytes(json), pieceBytes: 1)).Message);
        return refusal;
    }

    /// <summary>Writes a message as the gateway does, handed over in pieces of the given size.</summary>
    public static string Write(IMessage message, int pieceBytes = int.MaxValue, bool html = false)
    {
        using JsonOutput output = new();
        using JsonMessageWriter writer = new(output);
        writer.Begin(MessageShape.Of(message.Descriptor), html);
        byte[] wire = message.ToByteArray();
        for (int at = 0; at < wire.Length; at += pieceBytes)
        {
            ReadOnlySpan<byte> piece = wire.AsSpan(at, Math.Min(pieceBytes, wire.Length - at));
            piece.CopyTo(writer.GetSpan(piece.Length));
            writer.Advance(piece.Length);
            if (pieceBytes == int.MaxValue)
                break;
        }

        writer.End();
        return Encoding.UTF8.GetString(output.ToArray());
    }
}
