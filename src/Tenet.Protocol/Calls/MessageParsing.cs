using System.Buffers;
using Google.Protobuf;

namespace Tenet.Protocol.Calls;

/// <summary>
/// Parses untrusted bytes: the result is a message or an <see cref="InvalidProtocolBufferException"/>, never another exception.
/// </summary>
public static class MessageParsing
{
    /// <summary>
    /// The maximum nesting of messages in a request, enough for transactions of 499 levels. etcd limits only the number of operations (128
    /// by default), and each level needs one.
    /// </summary>
    public const int NestingMax = 1_000;

    /// <summary>Google.Protobuf's own nesting limit, up to which it parses bytes directly, without a stream.</summary>
    private const int NestingOfLibrary = 100;

    private static readonly byte[] TruncatedMessage = [0x0a, 1];

    /// <summary>Parses a message.</summary>
    /// <exception cref="InvalidProtocolBufferException">The bytes are malformed.</exception>
    public static T ParseChecked<T>(this MessageParser<T> parser, ReadOnlySpan<byte> bytes)
        where T : IMessage<T> => parser.ParseChecked(bytes, NestingMax);

    /// <summary>Parses a message.</summary>
    /// <param name="parser">The parser of its type.</param>
    /// <param name="bytes">The message.</param>
    /// <param name="nestingMax">
    /// The maximum nesting of messages. Each level needs space on the thread's stack, here and wherever the message is processed.
    /// </param>
    /// <exception cref="InvalidProtocolBufferException">The bytes are malformed.</exception>
    public static T ParseChecked<T>(this MessageParser<T> parser, ReadOnlySpan<byte> bytes, int nestingMax)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException) when (bytes.Length > 2 * NestingOfLibrary)
        {
            return ParseDeep(parser, bytes, nestingMax);
        }
        catch (Exception failure) when (IsOutOfBounds(failure))
        {
            throw Truncated(parser);
        }
    }

    /// <summary>Parses a message.</summary>
    /// <exception cref="InvalidProtocolBufferException">The bytes are malformed.</exception>
    public static T ParseChecked<T>(this MessageParser<T> parser, in ReadOnlySequence<byte> bytes)
        where T : IMessage<T>
    {
        if (bytes.IsSingleSegment)
            return parser.ParseChecked(bytes.FirstSpan);
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException) when (bytes.Length > 2 * NestingOfLibrary)
        {
            return ParseDeep(parser, bytes.ToArray(), NestingMax);
        }
        catch (Exception failure) when (IsOutOfBounds(failure))
        {
            throw Truncated(parser);
        }
    }

    /// <summary>
    /// Parses with a higher limit, which the library supports only for streams. The message is read as a length-prefixed field, because the library
    /// may otherwise stop early at an end-group tag. Input that failed for a reason other than nesting fails again.
    /// </summary>
    private static T ParseDeep<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes, int nestingMax)
        where T : IMessage<T>
    {
        byte[] field = new byte[CodedOutputStream.ComputeLengthSize(bytes.Length) + bytes.Length];
        new CodedOutputStream(field).WriteLength(bytes.Length);
        bytes.CopyTo(field.AsSpan(field.Length - bytes.Length));
        T message = parser.ParseFrom(ReadOnlySpan<byte>.Empty);
        try
        {
            CodedInputStream.CreateWithLimits(new MemoryStream(field), int.MaxValue, nestingMax + 1).ReadMessage(message);
        }
        catch (Exception failure) when (IsOutOfBounds(failure))
        {
            throw Truncated(parser);
        }

        return message;
    }

    /// <summary>
    /// True for exceptions of the generated code that mean malformed input: it adds a length to its position without checking for overflow,
    /// so a length of nearly 2 GiB reads beyond its buffer.
    /// </summary>
    internal static bool IsOutOfBounds(Exception failure) => failure is IndexOutOfRangeException or ArgumentException or OverflowException;

    /// <summary>Creates the exception by parsing a truncated field, because only the library can create it.</summary>
    private static InvalidProtocolBufferException Truncated<T>(MessageParser<T> parser)
        where T : IMessage<T>
    {
        try
        {
            parser.ParseFrom(TruncatedMessage);
        }
        catch (InvalidProtocolBufferException truncated)
        {
            return truncated;
        }

        throw new InvalidOperationException("a truncated message was parsed");
    }
}
