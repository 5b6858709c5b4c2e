using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Net;
using Tenet.Peer.Framing;
using Tenet.Server.Peers;

namespace Tenet.Peer.Sending;

/// <summary>
/// Sends snapshots to a peer (docs/spec/consensus.md, 4.6): the message, then the database in chunks, so that its size does not matter for
/// memory.
/// </summary>
internal sealed class SnapshotSender(PeerContext context, PeerLink link) : IAsyncDisposable
{
    private const string Name = "snapshot";
    private const int PieceBytes = 64 * 1024;

    /// <summary>The time without progress after which a transfer is cancelled.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The time for the peer to make the database durable and to answer.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(5);

    private readonly Histogram _time = context.Metrics.SnapshotSendTime.With(link.HexId);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private readonly List<Task> _underWay = [];
    private bool _stopped;

    /// <summary>Starts to send a snapshot, and disposes it at the end.</summary>
    public void Send(OutgoingSnapshot snapshot)
    {
        lock (_lock)
        {
            if (!_stopped)
            {
                _underWay.RemoveAll(static task => task.IsCompleted);
                _underWay.Add(Task.Run(() => SendAndReportAsync(snapshot)));
                return;
            }
        }

        snapshot.Dispose();
        context.Local.ReportSnapshot(link.MemberId, delivered: false);
    }

    /// <summary>Cancels running transfers.</summary>
    public async ValueTask DisposeAsync()
    {
        Task[] underWay;
        lock (_lock)
        {
            _stopped = true;
            underWay = [.. _underWay];
        }

        await _stopping.CancelAsync();
        await Task.WhenAll(underWay);
        _stopping.Dispose();
    }

    /// <summary>Sends a snapshot and always reports the result, because Raft sends nothing to the peer until it knows it.</summary>
    private async Task SendAndReportAsync(OutgoingSnapshot snapshot)
    {
        Gauge onTheWay = context.Metrics.SnapshotsOnTheWay.With(link.HexId);
        onTheWay.Add(1);
        bool delivered = false;
        try
        {
            using (snapshot)
                delivered = await SendAsync(snapshot);
        }
        catch (Exception failure)
        {
            context.Log.Error("failed to send database snapshot", new("remote-peer-id", link.HexId), new("error", failure));
        }
        finally
        {
            onTheWay.Add(-1);
            context.Local.ReportSnapshot(link.MemberId, delivered);
        }
    }

    private async Task<bool> SendAsync(OutgoingSnapshot snapshot)
    {
        long startedAt = context.Clock.GetTimestamp();
        ulong index = snapshot.Message.Snapshot.Index;
        long bytes = snapshot.Image.Length;
        Line(LogLevel.Info, "sending database snapshot", index, bytes, null);
        string url = link.Urls.Pick();
        string? problem = await TrySendAsync(snapshot, url);
        if (_stopping.IsCancellationRequested)
            return false;
        if (problem is null)
        {
            link.Activity.Activate();
            context.Metrics.SnapshotsSent.With(link.HexId).Increment();
            _time.Observe(context.Clock.GetElapsedTime(startedAt).TotalSeconds);
            Line(LogLevel.Info, "sent database snapshot", index, bytes, null);
            return true;
        }

        link.Urls.Unreachable(url);
        link.Activity.Deactivate("post", Name, problem);
        context.Metrics.SentFailures.With(link.HexId).Increment();
        context.Metrics.SnapshotsNotSent.With(link.HexId).Increment();
        Line(LogLevel.Warn, "failed to send database snapshot", index, bytes, problem);
        context.Local.ReportUnreachable(link.MemberId);
        return false;
    }

    private async Task<string?> TrySendAsync(OutgoingSnapshot snapshot, string url)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        timeout.CancelAfter(StallTimeout);
        try
        {
            using HttpRequestMessage request = new(HttpMethod.Post, url + "/raft/snapshot") { Content = new Body(snapshot, timeout, context.Metrics.SentBytes.With(link.HexId)) };
            PeerHeaders.Introduce(request.Headers, context.Local);
            request.Headers.TransferEncodingChunked = true;
            using HttpResponseMessage response = await context.Requests.SendAsync(request, timeout.Token);
            timeout.CancelAfter(context.Options.ReadTimeout);
            return await PeerAnswer.ProblemAsync(response, context, link.HexId, url, timeout.Token);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            return FailedCall.Describe(failure, url);
        }
    }

    private void Line(LogLevel level, string text, ulong index, long bytes, string? error)
    {
        LogField[] fields = [new("snapshot-index", index), new("remote-peer-id", link.HexId), new("bytes", bytes)];
        context.Log.Write(level, null, text, error is null ? fields : [.. fields, new("error", error)]);
    }

    /// <summary>The body of the request, which is read while it is sent.</summary>
    private sealed class Body : HttpContent
    {
        private readonly OutgoingSnapshot _snapshot;
        private readonly CancellationTokenSource _timeout;
        private readonly Counter _sentBytes;

        public Body(OutgoingSnapshot snapshot, CancellationTokenSource timeout, Counter sentBytes)
        {
            _snapshot = snapshot;
            _timeout = timeout;
            _sentBytes = sentBytes;
            Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? transport) =>
            SerializeToStreamAsync(stream, transport, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? transport, CancellationToken cancellation) =>
            OwnThread.RunAsync("tenet snapshot out", () => Write(stream, cancellation));

        /// <summary>Writes the database. Blocks for the disk and for the peer.</summary>
        private long Write(Stream stream, CancellationToken cancellation)
        {
            FrameBuffer message = new();
            MessageFrameWriter.WriteTo(message, _snapshot.Message);
            OwnThread.Wait(stream.WriteAsync(message.Written, cancellation));
            _sentBytes.Add(message.Length);
            long written = 0;
            byte[] piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
            try
            {
                int read;
                while ((read = _snapshot.Image.Read(piece.AsSpan(0, PieceBytes))) > 0)
                {
                    _timeout.CancelAfter(StallTimeout);
                    OwnThread.Wait(stream.WriteAsync(piece.AsMemory(0, read), cancellation));
                    _sentBytes.Add(read);
                    written += read;
                }
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(piece);
            }

            _timeout.CancelAfter(AnswerTimeout);
            return written;
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
