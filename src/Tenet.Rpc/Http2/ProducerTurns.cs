using Tenet.Foundation;

namespace Tenet.Rpc.Http2;

/// <summary>
/// Decides which streams of a connection may encode the next piece of a large answer. A stream needs an open window, and only a few have a turn at a
/// time. So what is encoded ahead is bounded for the connection, however many streams it has and however wide their windows are. A turn ends when the
/// piece is sent or the stream's window is closed. The connection's lock guards it.
/// </summary>
internal sealed class ProducerTurns
{
    private const int TurnsMax = 4;
    private const int PieceBytesMin = 4 * 1024;
    private const int PieceBytesMax = 256 * 1024;

    /// <summary>Pieces are shorter while other streams wait for a turn.</summary>
    private const int SharedPieceBytes = 64 * 1024;

    private readonly LinkedList<Http2Stream> _waiting = new();
    private int _turns;

    /// <summary>Called after any change of a stream's producer, waiting data or window.</summary>
    public void Settle(Http2Stream stream)
    {
        if (!stream.HasTurn && stream.Producer is null && stream.TurnPlace?.List is null)
            return;
        long waiting = stream.Waiting?.Length ?? 0;
        if (stream.HasTurn && !stream.IsProducing && (waiting == 0 || stream.SendWindow <= 0))
        {
            stream.HasTurn = false;
            _turns--;
        }

        bool wantsTurn = stream.Producer is not null && stream.SendWindow > waiting;
        // A stream that is alone encodes its next piece while the last one is being sent.
        if (wantsTurn && stream.HasTurn && _waiting.Count == 0 && waiting <= PieceBytesMax / 2)
            Produce(stream);
        Queue(stream, wantsTurn && !stream.HasTurn);
        while (_turns < TurnsMax && _waiting.First?.Value is { } next)
        {
            _waiting.RemoveFirst();
            next.HasTurn = true;
            _turns++;
            Produce(next);
        }

        Invariant.That(_turns >= 0, $"more turns were given back than taken");
    }

    private void Queue(Http2Stream stream, bool waits)
    {
        if (waits && stream.TurnPlace?.List is null)
            _waiting.AddLast(stream.TurnPlace ??= new LinkedListNode<Http2Stream>(stream));
        else if (!waits && stream.TurnPlace?.List is not null)
            _waiting.Remove(stream.TurnPlace);
    }

    private void Produce(Http2Stream stream)
    {
        long window = stream.SendWindow - (stream.Waiting?.Length ?? 0);
        TaskCompletionSource<int> producer = stream.Producer!;
        (stream.Producer, stream.IsProducing) = (null, true);
        producer.TrySetResult((int)Math.Clamp(window, PieceBytesMin, _waiting.Count > 0 ? SharedPieceBytes : PieceBytesMax));
    }
}
