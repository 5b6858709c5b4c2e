using System.IO.Pipelines;
using Tenet.Peer.Framing;
using Tenet.Server.Peers;

namespace Tenet.Peer.Serving;

/// <summary>Copies a database from a connection to the disk. The caller's thread receives and decrypts, while a second one writes.</summary>
internal static class OverlappedCopy
{
    private const int PieceBytes = 64 * 1024;

    /// <summary>What may wait for the disk. The connection goes on while the disk takes one step of a large file.</summary>
    private const int WaitingBytesMax = 4 << 20;

    private static readonly PipeOptions s_options = new(
        readerScheduler: PipeScheduler.Inline,
        writerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: WaitingBytesMax,
        resumeWriterThreshold: WaitingBytesMax / 2,
        minimumSegmentSize: PieceBytes,
        useSynchronizationContext: false);

    /// <summary>Blocks until all is written. Nothing touches the target afterwards, also after a failure.</summary>
    /// <returns>The number of bytes.</returns>
    /// <exception cref="IOException">The connection or the disk failed.</exception>
    public static long Run(FrameSource source, IncomingSnapshot target)
    {
        Pipe pipe = new(s_options);
        Task writing = OwnThread.RunAsync("tenet snapshot disk", () => Write(pipe.Reader, target));
        try
        {
            return Receive(source, pipe.Writer);
        }
        finally
        {
            pipe.Writer.Complete();
            writing.GetAwaiter().GetResult();
        }
    }

    private static long Receive(FrameSource source, PipeWriter pipe)
    {
        long bytes = 0;
        while (OwnThread.Wait(source.ReadAsync(pipe.GetMemory(), CancellationToken.None)) is > 0 and var read)
        {
            pipe.Advance(read);
            bytes += read;
            if (OwnThread.Wait(pipe.FlushAsync()).IsCompleted)
                break;
        }

        return bytes;
    }

    private static void Write(PipeReader pipe, IncomingSnapshot target)
    {
        try
        {
            for (ReadResult arrived = default; !arrived.IsCompleted; pipe.AdvanceTo(arrived.Buffer.End))
            {
                arrived = OwnThread.Wait(pipe.ReadAsync());
                foreach (ReadOnlyMemory<byte> piece in arrived.Buffer)
                    target.Write(piece.Span);
            }
        }
        finally
        {
            pipe.Complete();
        }
    }
}
