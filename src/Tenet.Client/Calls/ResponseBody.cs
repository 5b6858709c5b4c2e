using System.Buffers;
using System.Buffers.Binary;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Calls;

/// <summary>
/// The bytes of a unary response, for one reader. HttpClient opens the window of a stream only as its bytes are read, and that of the connection at
/// once, so an unread body holds up its server's answer and no other call. Disposing cancels the call.
/// </summary>
internal sealed class ResponseBody(Channel channel, HttpResponseMessage response, Stream stream) : IDisposable
{
    /// <summary>A message up to this size is received whole.</summary>
    public const int SmallBytesMax = 128 * 1024;

    private readonly byte[] _prefix = new byte[MessageFrame.HeaderBytes];
    private ReadOnlyMemory<byte> _peeked;
    private int _unreceived;

    /// <summary>The size of the message.</summary>
    public int Length { get; private set; }

    /// <summary>The number of bytes that have not been read.</summary>
    public int Left => _unreceived + _peeked.Length;

    /// <summary>Reads the length of the message. This comes before all other reads.</summary>
    public async ValueTask StartAsync(int bytesMax, CancellationToken cancellation)
    {
        await FillAsync(_prefix, cancellation).ConfigureAwait(false);
        uint length = BinaryPrimitives.ReadUInt32BigEndian(_prefix.AsSpan(1));
        if (length > bytesMax)
            throw MessageReader.TooLarge(length, bytesMax);
        if (_prefix[0] != 0)
            throw MessageReader.Compressed();
        Length = _unreceived = (int)length;
    }

    /// <summary>Gets the first bytes of a longer message. They are still to be read.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> PeekAsync(int bytes, CancellationToken cancellation)
    {
        byte[] first = new byte[bytes];
        await ReadAsync(first, cancellation).ConfigureAwait(false);
        return _peeked = first;
    }

    /// <summary>Fills a buffer of at most <see cref="Left"/> bytes. The read of the last bytes succeeds only if the status is OK.</summary>
    /// <exception cref="CallException">The call ended with another status.</exception>
    public async ValueTask ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        int known = Math.Min(buffer.Length, _peeked.Length);
        _peeked[..known].CopyTo(buffer);
        _peeked = _peeked[known..];
        await FillAsync(buffer[known..], cancellation).ConfigureAwait(false);
        _unreceived -= buffer.Length - known;
        if (Left > 0)
            return;
        if (await ReceiveAsync(_prefix, cancellation).ConfigureAwait(false) > 0)
            throw CallStatus.SecondResponse();
        if (CallStatus.AtEnd(response) is { } status)
            throw status;
    }

    /// <summary>Reads and decodes the whole message.</summary>
    public async ValueTask<T> ReadWholeAsync<T>(IMessageCodec<T> codec, CancellationToken cancellation)
        where T : class
    {
        // The pool would round a large buffer up, and keep it.
        bool isPooled = Length <= SmallBytesMax;
        byte[] buffer = isPooled ? ArrayPool<byte>.Shared.Rent(Length) : GC.AllocateUninitializedArray<byte>(Length);
        await ReadAsync(buffer.AsMemory(0, Length), cancellation).ConfigureAwait(false);
        T message = MessageReader.Decode(codec, new ReadOnlySequence<byte>(buffer, 0, Length));
        if (isPooled)
            ArrayPool<byte>.Shared.Return(buffer);
        return message;
    }

    public void Dispose() => response.Dispose();

    private async ValueTask FillAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (!buffer.IsEmpty)
        {
            int read = await ReceiveAsync(buffer, cancellation).ConfigureAwait(false);
            if (read == 0)
                throw CallStatus.AtEnd(response) ?? CallStatus.UnexpectedEnd();
            buffer = buffer[read..];
        }
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            return await stream.ReadAsync(buffer, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            cancellation.ThrowIfCancellationRequested();
            throw channel.Failed(failure, wasSent: true);
        }
    }
}
