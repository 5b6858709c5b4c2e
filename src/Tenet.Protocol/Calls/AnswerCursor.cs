using System.Buffers;

namespace Tenet.Protocol.Calls;

/// <summary>
/// A large message that is encoded piece by piece, as its caller reads. Its length is known before the first piece, because gRPC sends the length
/// first. Whoever receives a cursor disposes it.
/// </summary>
internal abstract class AnswerCursor : IDisposable
{
    /// <summary>The size of the whole message.</summary>
    public abstract long Length { get; }

    /// <summary>The <c>count</c> of a range or the <c>deleted</c> of a deletion, for the log.</summary>
    public virtual long Count => 0;

    /// <summary>The number of bytes by which a piece may be longer than asked for: a record is never split.</summary>
    public abstract int OvershootMax { get; }

    /// <summary>Writes the next piece. The caller may continue on a thread that other long reads need, so it must not block.</summary>
    /// <param name="output">Receives the piece.</param>
    /// <param name="bytes">The wanted size of the piece. It may be shorter, or empty.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <returns>False if the message is complete.</returns>
    /// <exception cref="Errors.RefusalException">The rest is not available. The message must stay incomplete.</exception>
    public abstract ValueTask<bool> WriteNextAsync(IBufferWriter<byte> output, int bytes, CancellationToken cancellation);

    public abstract void Dispose();
}
