using Tenet.Peer.Framing;

namespace Tenet.Peer.Sending;

/// <summary>
/// The two streams from a peer. When this member gets a new certificate or drops a CA, new streams are opened before the old ones end. So a change
/// of CA loses no message, such as a proposal on its way to the leader.
/// </summary>
internal sealed class IncomingStreams : IAsyncDisposable
{
    private readonly PeerContext _context;
    private readonly PeerLink _link;
    private readonly Lock _lock = new();

    /// <summary>Retired streams are here until they end. The peer keeps only one connection of each kind, so they are few.</summary>
    private readonly List<IncomingStream> _streams = [];
    private int _generation;
    private bool _isStopped;

    public IncomingStreams(PeerContext context, PeerLink link)
    {
        (_context, _link) = (context, link);
        _generation = Generation;
        Open();
    }

    private int Generation => _context.Options.Tls?.Generation ?? 0;

    /// <summary>Called several times a second.</summary>
    public void Watch(long now)
    {
        IncomingStream[] streams;
        lock (_lock)
        {
            if (_isStopped)
                return;
            if (Generation is var generation && generation != _generation)
            {
                _generation = generation;
                _streams.ForEach(static stream => stream.Retire());
                Open();
            }

            // A stream that has ended holds nothing that needs disposing.
            _streams.RemoveAll(static stream => stream.HasEnded);
            streams = [.. _streams];
        }

        foreach (IncomingStream stream in streams)
            stream.Watch(now);
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
            _isStopped = true;
        await Task.WhenAll(_streams.Select(static stream => stream.DisposeAsync().AsTask()));
    }

    private void Open() => _streams.AddRange(new IncomingStream(_context, _link, StreamKind.Append), new IncomingStream(_context, _link, StreamKind.Message));
}
