using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Proxy.Watching;

/// <summary>
/// A watcher of a client. It selects its events from a shared watch and converts them to the requested form. Changed only under the lock of
/// its group.
/// </summary>
internal sealed class Watcher(WatchStream stream, long id, WatchCreateRequest request)
{
    /// <summary>The size from which etcd splits a response: its largest request plus 512 KiB.</summary>
    private const int PieceBytesMax = 1_572_864 + 524_288;

    private readonly bool _noPut = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput);
    private readonly bool _noDelete = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete);
    private readonly bool _progress = request.ProgressNotify;
    private readonly bool _fragment = request.Fragment;
    private readonly TaskCompletionSource<bool> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public WatchStream Stream => stream;

    public long Id => id;

    /// <summary>The start revision; 0 for new events only.</summary>
    public long Start { get; } = request.StartRevision;

    /// <summary>The first revision whose events have not been sent.</summary>
    public long Next { get; private set; } = request.StartRevision;

    /// <summary>The watch that provides the events; null before it has started and after it has ended.</summary>
    public SharedWatch? Source { get; set; }

    /// <summary>The group of watchers of the same range; null before it has started.</summary>
    public WatchGroup? Group { get; set; }

    /// <summary>The header of the last response.</summary>
    public ResponseHeader Latest { get; private set; } = new();

    /// <summary>Completes with true when the client was told that the watcher exists, and with false when it was refused.</summary>
    public Task<bool> Opened => _opened.Task;

    /// <summary>Tells the client that the watcher exists. Without a start revision it starts after the revision in the header.</summary>
    public void Open(ResponseHeader header)
    {
        if (Next == 0)
            Next = header.Revision + 1;
        Post(new WatchResponse { Header = header, Created = true }, bytes: 0);
        _opened.TrySetResult(true);
    }

    /// <summary>Tells the client that the watcher is refused.</summary>
    public void Refuse(WatchResponse refusal)
    {
        stream.Post(refusal, bytes: 0, Start);
        _opened.TrySetResult(false);
    }

    /// <summary>Tells the client that the server has ended the watch.</summary>
    public void Cancel(WatchResponse cancellation) => Post(
        new WatchResponse { Header = cancellation.Header, Canceled = true, CompactRevision = cancellation.CompactRevision, CancelReason = cancellation.CancelReason },
        bytes: 0);

    /// <summary>Ends the client's stream.</summary>
    public void Fail(Exception failure)
    {
        stream.Fail(failure);
        _opened.TrySetException(failure);
    }

    /// <summary>Sends the watcher's part of a batch. The events themselves are shared by all watchers and must not be changed.</summary>
    public void Send(WatchResponse batch, int bytes)
    {
        WatchResponse mine = new() { Header = batch.Header };
        if (!_noPut && !_noDelete && batch.Events[0].Kv.ModRevision >= Next)
        {
            mine.Events.Add(batch.Events);
        }
        else
        {
            foreach (Event change in batch.Events)
            {
                if (change.Kv.ModRevision >= Next && !(change.Type == Event.Types.EventType.Put ? _noPut : _noDelete))
                    mine.Events.Add(change);
            }
        }

        Next = Math.Max(Next, batch.Events[^1].Kv.ModRevision + 1);
        if (mine.Events.Count == 0)
            return;
        if (_fragment && mine.Events.Count > 1 && mine.CalculateSize() >= PieceBytesMax)
            SendInPieces(mine);
        else
            Post(mine, bytes);
    }

    /// <summary>Tells the client that there are no more events up to the header's revision.</summary>
    public void Progress(ResponseHeader header, bool asked)
    {
        Next = Math.Max(Next, header.Revision + 1);
        if (asked)
            stream.Reached(this, header);
        else if (_progress)
            Post(new WatchResponse { Header = header }, bytes: 0);
    }

    private void SendInPieces(WatchResponse whole)
    {
        WatchResponse piece = new() { Header = whole.Header };
        int bytes = 0;
        foreach (Event change in whole.Events)
        {
            int more = change.CalculateSize();
            if (piece.Events.Count > 0 && bytes + more >= PieceBytesMax)
            {
                piece.Fragment = change.Kv.ModRevision == piece.Events[^1].Kv.ModRevision;
                Post(piece, bytes, change.Kv.ModRevision);
                piece = new WatchResponse { Header = whole.Header };
                bytes = 0;
            }

            piece.Events.Add(change);
            bytes += more;
        }

        Post(piece, bytes);
    }

    private void Post(WatchResponse response, int bytes, long? next = null)
    {
        Latest = response.Header;
        response.WatchId = id;
        stream.Post(response, bytes, next ?? Next, sharers: Source?.WatcherCount ?? 1);
    }
}
