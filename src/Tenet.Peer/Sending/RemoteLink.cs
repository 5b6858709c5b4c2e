using Tenet.Foundation.Text;
using Tenet.Raft;

namespace Tenet.Peer.Sending;

/// <summary>
/// The connection to a member that is not in the configuration applied here, because one of the two is behind. Messages are sent in single
/// requests, without expecting an answer (docs/spec/consensus.md, 4.10).
/// </summary>
internal sealed class RemoteLink(PeerContext context, ulong memberId, IReadOnlyList<string> urls) : IAsyncDisposable
{
    private readonly Pipeline _pipeline = new(context, memberId, new PeerUrls(urls), new PeerActivity(context, memberId, static () => false));

    public ulong MemberId => memberId;

    public IReadOnlyList<string> Urls => urls;

    /// <summary>Queues a message, or drops it if the queue is full.</summary>
    public void Send(Message message)
    {
        if (!_pipeline.TrySend(message))
            context.Metrics.SentFailures.With(HexId.Text(memberId)).Increment();
    }

    public ValueTask DisposeAsync() => _pipeline.DisposeAsync();
}
