using System.Buffers;
using Tenet.Protocol.Accounting;

namespace Tenet.Protocol.Calls;

/// <summary>
/// A large message that is encoded piece by piece, as its caller reads. Its length is known before the first piece, because gRPC sends the length
/// first. Whoever receives a cursor disposes it.
/// </summary>
internal abstract class AnswerCursor : IDisposable
{
    private const int DrainedPieceBytes = 256 * 1024;
    private const int FirstBufferBytesMax = 64 * 1024;

    /// <summary>Encoders ask for a little more space than they use, which must not make a full buffer grow.</summary>
    private const int SlackBytes = 64;

    /// <summary>The size of the whole message.</summary>
    public abstract long Length { get; }

    /// <summary>The <c>count</c> of a range or the <c>deleted</c> of a deletion, for the log.</summary>
    public virtual long Count => 0;

    /// <summary>The number of bytes by which a piece may be longer than asked for: a record is never split.</summary>
    public abstract int OvershootMax { get; }

    /// <summary>True if <see cref="DrainAsync"/> reads the message. Its caller may block, so it must not continue on a thread for long reads.</summary>
    protected bool IsDrained { get; private set; }

    /// <summary>Writes the next piece. The caller may continue on a thread that other long reads need, so it must not block.</summary>
    /// <param name="output">Receives the piece.</param>
    /// <param name="bytes">The wanted size of the piece. It may be shorter, or empty.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <returns>False if the message is complete.</returns>
    /// <exception cref="Errors.RefusalException">The rest is not available. The message must stay incomplete.</exception>
    public abstract ValueTask<bool> WriteNextAsync(IBufferWriter<byte> output, int bytes, CancellationToken cancellation);

    /// <summary>Begins a complete message again. The cursors of streams can do that.</summary>
    public virtual void Rewind() => throw new NotSupportedException("this message can be read only once");

    /// <summary>Reserves the memory of the next piece, writes the piece, and releases the reservation. Whoever keeps the piece charges it.</summary>
    /// <param name="account">The call.</param>
    /// <param name="output">Receives the piece.</param>
    /// <param name="prefix">Goes before the piece. It is written here, so that a call that waits for memory holds no buffer.</param>
    /// <param name="bytes">The wanted size of the piece.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <returns>False if the message is complete.</returns>
    public async ValueTask<bool> ProduceAsync(CallAccount account, IBufferWriter<byte> output, ReadOnlyMemory<byte> prefix, int bytes, CancellationToken cancellation)
    {
        long reserved = Math.Min((long)bytes + OvershootMax, Length);
        // As in the services, the awaits keep their context: a simulation has no thread pool.
        await account.ReserveAsync(reserved, cancellation).ConfigureAwait(true);
        try
        {
            // The buffer gets its size at once, and does not grow in small steps.
            _ = output.GetSpan((int)Math.Min(prefix.Length + Math.Min(bytes, Length), FirstBufferBytesMax));
            if (!prefix.IsEmpty)
                output.Write(prefix.Span);
            return await WriteNextAsync(output, bytes, cancellation).ConfigureAwait(true);
        }
        finally
        {
            account.Charge(-reserved);
        }
    }

    /// <summary>Gets the whole encoded message, for a caller that takes no pieces. That caller answers for the memory.</summary>
    /// <exception cref="InsufficientMemoryException">The message is longer than protobuf allows.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> DrainAsync(CancellationToken cancellation)
    {
        if (Length > Array.MaxLength - SlackBytes)
            throw new InsufficientMemoryException("the answer is larger than 2 GiB: ask with a limit, or use RangeStream; any writes of the request were carried out");
        ArrayBufferWriter<byte> whole = new((int)Length + SlackBytes);
        IsDrained = true;
        while (await WriteNextAsync(whole, DrainedPieceBytes, cancellation).ConfigureAwait(true))
        {
            // The pieces fill the buffer.
        }

        return whole.WrittenMemory;
    }

    public abstract void Dispose();
}
