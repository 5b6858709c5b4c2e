using Tenet.Foundation;

namespace Tenet.Peer.Sending;

/// <summary>
/// A stream whose asynchronous reads block. Code that awaits them stays on its thread, so a connection with its own thread does not need
/// the thread pool.
/// </summary>
internal sealed class BlockingReads(Stream stream) : SequentialStream
{
    public override bool CanRead => true;

    public override int Read(Span<byte> buffer) => stream.Read(buffer);

    public override int Read(byte[] buffer, int offset, int count) => stream.Read(buffer, offset, count);

    /// <summary>Cancellation closes the connection, which ends the read.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(stream.Read(buffer.Span));
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
