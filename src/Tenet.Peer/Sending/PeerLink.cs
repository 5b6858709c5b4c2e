using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Peer.Framing;
using Tenet.Protocol.Versions;
using Tenet.Raft;
using Tenet.Server.Peers;

namespace Tenet.Peer.Sending;

/// <summary>
/// All connections between this member and a peer: two streams that this member opens, two that the peer opens, single requests, snapshots
/// and probes (docs/spec/consensus.md, 4.10).
/// </summary>
internal sealed class PeerLink : IAsyncDisposable
{
    private readonly PeerContext _context;
    private readonly IncomingStreams _incoming;
    private readonly Pipeline _pipeline;
    private readonly SnapshotSender _snapshots;
    private readonly PeerProber _prober;
    private readonly Counter _sentFailures;
    private readonly Gauge _known;
    private readonly Lock _lock = new();
    private OutgoingStream? _appends;
    private OutgoingStream? _messages;
    private TaskCompletionSource _nextDial = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _stopped;
    private int _openIncoming;
    private Version? _version;
    private volatile bool _confirmsRenewals;
    private volatile bool _takesBoundProposals;
    private volatile bool _isTooOld;

    public PeerLink(PeerContext context, ulong memberId, IReadOnlyList<string> urls)
    {
        _context = context;
        MemberId = memberId;
        HexId = new MemberId(memberId).ToString();
        Urls = new PeerUrls(urls);
        Activity = new PeerActivity(context, memberId, () => HasAllStreams);
        _sentFailures = context.Metrics.SentFailures.With(HexId);
        _known = context.Metrics.KnownPeers.With(context.LocalHexId, HexId);
        _known.Set(1);
        _pipeline = new Pipeline(context, memberId, Urls, Activity);
        _snapshots = new SnapshotSender(context, this);
        _prober = new PeerProber(context, this);
        _incoming = new IncomingStreams(context, this);
    }

    public ulong MemberId { get; }

    public string HexId { get; }

    public PeerUrls Urls { get; }

    public PeerActivity Activity { get; }

    /// <inheritdoc cref="PeerProber.Clock"/>
    public ClockOffset? Clock => _prober.Clock;

    /// <summary>True if the peer has opened both streams.</summary>
    public bool HasStreams => Volatile.Read(ref _appends) is not null && Volatile.Read(ref _messages) is not null;

    /// <summary>True if this member's two streams are open too.</summary>
    public bool HasAllStreams => HasStreams && Volatile.Read(ref _openIncoming) >= 2;

    /// <summary>True if the peer has opened the stream for heartbeats. The other one also ends when the peer's disk stalls.</summary>
    public bool HasDialled => Volatile.Read(ref _messages) is not null;

    /// <summary>Completes when the peer opens its next stream.</summary>
    public Task NextDial => Volatile.Read(ref _nextDial).Task;

    /// <summary>True if a stream from the peer is open, so that messages may still arrive.</summary>
    public bool MayReceive => Volatile.Read(ref _openIncoming) > 0;

    /// <summary>The version that the peer sent last; null if it has not been connected.</summary>
    public Version? ServerVersion => Volatile.Read(ref _version);

    /// <summary>True if the peer said on its last stream that it renews leases only while a majority confirms it as leader.</summary>
    public bool ConfirmsRenewals
    {
        get => _confirmsRenewals;
        set => _confirmsRenewals = value;
    }

    /// <summary>True if the peer said on its last stream or post that it knows bound proposals.</summary>
    public bool TakesBoundProposals
    {
        get => _takesBoundProposals;
        set => _takesBoundProposals = value;
    }

    /// <summary>Records the peer's version, which it sends on each stream.</summary>
    public void OnVersion(Version version)
    {
        _isTooOld = OldestEtcd.IsOlder(version);
        if (version == Interlocked.Exchange(ref _version, version) || PeerVersion.AppliesAlike(version))
            return;
        if (_isTooOld)
        {
            _context.Log.Error(
                "remote peer is too old, and gets no Raft messages",
                new("remote-peer-id", HexId),
                new("remote-peer-server-version", version.ToString(3)),
                new("next", OldestEtcd.Advice));
            return;
        }

        _context.Log.Warn(
            "remote peer applies some requests differently; mixed clusters need at least 3.5.33, 3.6.14 or 3.7.1",
            new("remote-peer-id", HexId),
            new("remote-peer-server-version", version.ToString(3)));
    }

    /// <summary>Records that a stream from the peer was opened.</summary>
    public void IncomingOpened() => Interlocked.Increment(ref _openIncoming);

    /// <summary>Records that a stream from the peer has ended and all its messages were received.</summary>
    public void IncomingEnded() => Interlocked.Decrement(ref _openIncoming);

    /// <summary>Queues a message on an open connection until <see cref="Flush"/>. If all queues are full, it is dropped and reported.</summary>
    public void Send(Message message)
    {
        if (_isTooOld)
            return;
        OutgoingStream? stream = StreamFor(message);
        if (stream?.TrySend(message) ?? _pipeline.TrySend(message))
            return;

        // The stream may have been closed just now, because a newer one has arrived.
        if (StreamFor(message) is { } newer && newer != stream && newer.TrySend(message))
            return;
        _sentFailures.Increment();
        _context.Log.Debug("dropped internal Raft message since sending buffer is full", new("remote-peer-id", HexId), new("message-type", message.Type.ToString()));
        _context.Local.ReportUnreachable(MemberId);
    }

    /// <summary>Has the queued messages written. A stream that was replaced meanwhile is closed, and writes its own.</summary>
    public void Flush()
    {
        Volatile.Read(ref _appends)?.Flush();
        Volatile.Read(ref _messages)?.Flush();
    }

    /// <summary>Sends a snapshot in the background and disposes it.</summary>
    public void Send(OutgoingSnapshot snapshot) => _snapshots.Send(snapshot);

    /// <summary>Uses a connection that the peer has opened for its messages, and closes the previous one.</summary>
    /// <returns>False if the peer was removed.</returns>
    public bool Attach(OutgoingStream stream)
    {
        OutgoingStream? before;
        lock (_lock)
        {
            if (_stopped)
                return false;
            before = stream.Kind == StreamKind.Append ? _appends : _messages;
            Set(stream.Kind, stream);
        }

        before?.Close();
        Interlocked.Exchange(ref _nextDial, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        Activity.Activate();
        _context.Log.Info(
            "set message encoder", new("from", _context.LocalHexId), new("to", HexId), new("stream-type", stream.Kind.Name()));
        return true;
    }

    /// <summary>Stops using a connection.</summary>
    /// <returns>False if it was replaced already.</returns>
    public bool Detach(OutgoingStream stream)
    {
        stream.Close();
        lock (_lock)
        {
            if ((stream.Kind == StreamKind.Append ? _appends : _messages) != stream)
                return false;
            Set(stream.Kind, null);
            return true;
        }
    }

    /// <summary>Records that a connection broke while it was in use: the peer cannot be reached.</summary>
    public void Lost(OutgoingStream stream, string problem)
    {
        _context.Log.Warn(
            "lost TCP streaming connection with remote peer",
            new("stream-writer-type", stream.Kind.Name()),
            new("local-member-id", _context.LocalHexId),
            new("remote-peer-id", HexId),
            new("error", problem));
        Activity.Deactivate("write", stream.Kind.Name(), problem);
        _context.Local.ReportUnreachable(MemberId);
    }

    /// <summary>Called several times a second.</summary>
    public void Watch(long now)
    {
        _incoming.Watch(now);
        Volatile.Read(ref _appends)?.Watch(now);
        Volatile.Read(ref _messages)?.Watch(now);
    }

    /// <summary>Closes all connections of the peer.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _stopped = true;
            _appends?.Close();
            _messages?.Close();
            Set(StreamKind.Append, null);
            Set(StreamKind.Message, null);
        }

        IAsyncDisposable[] parts = [_pipeline, _snapshots, _prober, _incoming];
        await Task.WhenAll(parts.Select(static part => part.DisposeAsync().AsTask()));
        _known.Set(0);
        Activity.Forget();
        _context.Log.Info("stopped remote peer", new LogField("remote-peer-id", HexId));
    }

    private OutgoingStream? StreamFor(Message message) => message is AppendEntries ? Volatile.Read(ref _appends) ?? Volatile.Read(ref _messages) : Volatile.Read(ref _messages);

    private void Set(StreamKind kind, OutgoingStream? stream)
    {
        if (kind == StreamKind.Append)
            Volatile.Write(ref _appends, stream);
        else
            Volatile.Write(ref _messages, stream);
    }
}
