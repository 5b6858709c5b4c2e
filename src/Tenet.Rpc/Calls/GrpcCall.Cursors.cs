using System.IO.Compression;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Framing;
using Tenet.Rpc.Http;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Calls;

/// <summary>Sends large messages piece by piece, as the caller's window opens.</summary>
internal sealed partial class GrpcCall
{
    private const int CompressedPieceBytes = 64 * 1024;
    private const int PiecesInARowMax = 4;

    /// <summary>A shorter piece leaves its write to others, so that it can share one with the next.</summary>
    private const int OwnWriteBytesMin = 128 * 1024;

    /// <summary>
    /// A message that has begun gets this time beyond the deadline. So it is completed, or the client's own timer ends the call. Older versions of
    /// grpc-go report any other end inside a message as "unexpected EOF", even a reset.
    /// </summary>
    private static readonly TimeSpan MessageGrace = TimeSpan.FromSeconds(2);

    /// <summary>Sends a message, and disposes its cursor. Completes when the last piece is queued.</summary>
    public async ValueTask SendAsync(AnswerCursor cursor, CancellationToken cancellation)
    {
        using (cursor)
        {
            CheckLength(cursor.Length);
            SendHeldBack();
            if (_traced)
                _answeredAt ??= DateTime.UtcNow;
            // The compressed length comes first, so a compressed message must be in memory as a whole. gRPC allows a plain message in any call.
            if (_head.IsGzip && cursor.Length <= Account.Budget.ReservationMax / 2)
                await SendCompressedAsync(cursor, cancellation);
            else
                await SendPiecesAsync(cursor, cancellation);
        }
    }

    private async ValueTask SendPiecesAsync(AnswerCursor cursor, CancellationToken cancellation)
    {
        byte[] prefix = new byte[MessageFrame.HeaderBytes];
        MessageFrame.WriteHeader(prefix, compressed: false, (int)cursor.Length);
        int pieces = 0;
        for (bool hasMore = true; hasMore;)
        {
            int bytes = await _stream.WaitToProduceAsync().WaitAsync(cancellation);
            if (bytes == 0)
                throw new OperationCanceledException("the caller is gone");
            PooledPieces piece = new();
            hasMore = await cursor.ProduceAsync(Account, piece, prefix, bytes, cancellation);
            if (hasMore && !_isInMessage)
            {
                CancelAtDeadline(MessageGrace);
                cancellation.ThrowIfCancellationRequested();
            }

            CountSent(piece.Length - prefix.Length);
            prefix = [];
            _isInMessage = hasMore;
            SendPiece(piece);

            // A kept answer waits for nothing while its caller reads fast, and other calls need the pool too.
            if (++pieces % PiecesInARowMax == 0 && Thread.CurrentThread.IsThreadPoolThread)
                await Task.Yield();
        }

        // A stream goes on, and ends at its deadline again.
        if (Account.IsEndless)
            CancelAtDeadline(TimeSpan.Zero);
    }

    /// <summary>The thread that has encoded a long piece writes it too. It has the bytes in its cache, and no other thread has to wake.</summary>
    private void SendPiece(PooledPieces piece)
    {
        Http2Connection connection = _stream.Connection;
        bool isWriter = piece.Length >= OwnWriteBytesMin && !Errands.AreRunning && connection.Writer.TryClaim();
        try
        {
            connection.Responses.Send(_stream, TakeAnswer(), piece, last: null);
        }
        finally
        {
            if (isWriter)
                connection.Writer.SendClaimed();
        }
    }

    private async ValueTask SendCompressedAsync(AnswerCursor cursor, CancellationToken cancellation)
    {
        long reserved = 2 * cursor.Length;
        await Account.ReserveAsync(reserved, cancellation);
        PooledPieces packed = new();
        PooledPieces piece = new();
        using (GZipStream gzip = new(new BufferWriterStream(packed), CompressionLevel.Fastest))
        {
            for (bool hasMore = true; hasMore;)
            {
                ValueTask<bool> writing = cursor.WriteNextAsync(piece, CompressedPieceBytes, cancellation);
                // Compression is slow, and a piece that was in memory has not left this thread.
                if (writing.IsCompleted)
                    await Task.Yield();
                hasMore = await writing;
                foreach (ReadOnlyMemory<byte> bytes in piece.Read())
                    gzip.Write(bytes.Span);
                piece.Clear();
            }
        }

        PutPrefix(piece, compressed: true, packed.Length);
        piece.TakeOver(packed);
        CountSent(cursor.Length);
        Account.Charge(-reserved);
        _stream.Connection.Responses.Send(_stream, TakeAnswer(), piece, last: null);
        await _stream.WaitToWriteAsync().AsTask().WaitAsync(cancellation);
    }

    private static void PutPrefix(PooledPieces buffer, bool compressed, long length)
    {
        MessageFrame.WriteHeader(buffer.GetSpan(MessageFrame.HeaderBytes), compressed, (int)length);
        buffer.Advance(MessageFrame.HeaderBytes);
    }
}
