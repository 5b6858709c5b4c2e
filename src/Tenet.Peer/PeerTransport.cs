using Tenet.Foundation;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Peer.Sending;
using Tenet.Peer.Serving;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Peer;

/// <summary>
/// Sends and receives messages of other members with etcd's peer protocol (docs/spec/consensus.md, part 4). <see cref="PeerServer"/> is the
/// part that answers requests of peers and passes on the connections that they open for receiving messages.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerTransport : IPeerTransport
{
    /// <summary>
    /// The maximum number of remembered senders outside the configuration. A cluster has few, and unknown senders must not fill the memory.
    /// </summary>
    private const int RemotesMax = 64;

    /// <summary>The interval for checking whether connections are silent.</summary>
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(250);

    private readonly HttpMessageInvoker _streams;
    private readonly HttpMessageInvoker _requests;
    private readonly PeerMetrics _metrics;
    private readonly Lock _lock = new();
    private readonly List<Task> _stopping = [];
    private PeerContext? _context;
    private PeerStanding? _announced;
    private volatile bool _announcesVersion;
    private PeerLink[] _links = [];
    private RemoteLink[] _remotes = [];
    private ITimer? _watch;
    private bool _stopped;

    /// <summary>Creates a transport. It does not connect yet.</summary>
    public PeerTransport(PeerTransportOptions options)
    {
        Options = options;
        Bodies = new BodyMemory(options.PostedBytesMax);
        _metrics = new PeerMetrics(options.Metrics);
        _streams = PeerConnections.ForStreams(options, Addresses);
        _requests = PeerConnections.ForRequests(options, Addresses);
        Client = new PeerClient(_requests);
    }

    /// <inheritdoc/>
    public IPeerClient Client { get; }

    internal PeerAddresses Addresses { get; } = new();

    internal PeerTransportOptions Options { get; }

    internal BodyMemory Bodies { get; }

    /// <summary>
    /// True if members can connect to a peer URL. A socket file must be written as <c>unix://HOST:PORT</c>, which is a file with that name.
    /// </summary>
    public static bool CanDial(string url) => PeerConnections.Target(url, "") is not null;

    /// <summary>The member of this transport; null before it exists and after it has stopped.</summary>
    internal PeerContext? Context => Volatile.Read(ref _stopped) ? null : Volatile.Read(ref _context);

    /// <summary>What the peer URLs answer before the member exists; null if nothing.</summary>
    internal PeerStanding? Announced => Volatile.Read(ref _context) is null ? Volatile.Read(ref _announced) : null;

    /// <summary>True while <c>/version</c> is answered without a member.</summary>
    internal bool AnnouncesVersion => Volatile.Read(ref _context) is null && _announcesVersion;

    IReadOnlyList<string> IPeerTransport.RemoteUrls => [.. Volatile.Read(ref _remotes).SelectMany(static remote => remote.Urls)];

    void IPeerTransport.Announce(PeerStanding standing) => Volatile.Write(ref _announced, standing);

    void IPeerTransport.AnnounceVersion() => _announcesVersion = true;

    /// <inheritdoc/>
    public void Start(IPeerService local)
    {
        lock (_lock)
        {
            Invariant.That(_context is null, $"the transport of {local.MemberId:x} is started twice");
            _watch = Guard.Timer(Options.Clock, Watch, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan, Options.Log);
            PeerContext context = new(local, Options, _metrics, _streams, _requests);
            _metrics.KnownPeers.With(context.LocalHexId, context.LocalHexId).Set(1);
            Volatile.Write(ref _context, context);
        }
    }

    /// <inheritdoc/>
    public void Update(ClusterView members)
    {
        lock (_lock)
        {
            if (_stopped || _context is not { } context)
                return;
            List<PeerLink> next = [];
            foreach (ClusterMember member in members.Members)
            {
                if (member.Id == context.Local.MemberId)
                    continue;
                if (UsableUrls(member.PeerUrls) is not { Count: > 0 } urls)
                {
                    context.Log.Warn("member has no valid peer URL", new("remote-peer-id", member.HexId), new("remote-peer-urls", member.PeerUrls));
                    continue;
                }

                if (Find(member.Id) is { } known)
                {
                    known.Urls.Update(urls);
                    next.Add(known);
                    continue;
                }

                next.Add(new PeerLink(context, member.Id, urls));
                context.Log.Info("added remote peer", new("local-member-id", context.LocalHexId), new("remote-peer-id", member.HexId), new("remote-peer-urls", urls));
            }

            foreach (PeerLink link in _links)
            {
                if (next.Contains(link))
                    continue;
                _stopping.RemoveAll(static task => task.IsCompleted);
                _stopping.Add(EndAsync(link));
                if (members.WasRemoved(link.MemberId))
                    _metrics.OnRemoved(link.HexId);
                context.Log.Info("removed remote peer", new("local-member-id", context.LocalHexId), new("removed-remote-peer-id", link.HexId));
            }

            TimeSpan interval = next.Count > 0 ? WatchInterval : Timeout.InfiniteTimeSpan;
            if (next.Count > 0 != _links.Length > 0)
                _watch?.Change(interval, interval);
            Volatile.Write(ref _links, [.. next]);

            // Otherwise they would use up the limit over the years, as members come and go.
            RemoteLink[] obsolete = [.. _remotes.Where(remote => Find(remote.MemberId) is not null || members.WasRemoved(remote.MemberId))];
            Volatile.Write(ref _remotes, [.. _remotes.Except(obsolete)]);
            _stopping.AddRange(obsolete.Select(EndAsync));
        }
    }

    /// <inheritdoc/>
    public void AddRemotes(IReadOnlyList<ClusterMember> members)
    {
        foreach (ClusterMember member in members)
            AddRemote(member.Id, member.PeerUrls);
    }

    /// <inheritdoc/>
    public void Send(IReadOnlyList<Message> messages)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            Message message = messages[i];
            if (message.To == 0)
                continue;
            if (Find(message.To) is { } link)
                link.Send(message);
            else
                FindRemote(message.To)?.Send(message);
        }

        // All messages to one peer share a write. A second flush finds nothing to do.
        for (int i = 0; i < messages.Count; i++)
            Find(messages[i].To)?.Flush();
    }

    /// <inheritdoc/>
    public void Send(OutgoingSnapshot snapshot)
    {
        if (Find(snapshot.Message.To) is { } link)
        {
            link.Send(snapshot);
            return;
        }

        snapshot.Dispose();
        Context?.Local.ReportSnapshot(snapshot.Message.To, delivered: false);
    }

    /// <inheritdoc/>
    public long? ConnectedSince(ulong memberId) => Find(memberId)?.Activity.Since;

    bool IPeerTransport.IsOneWay(ulong memberId) => Find(memberId) is { } link && link.HasDialled != link.MayReceive;

    bool IPeerTransport.IsDialledBy(ulong memberId) => Find(memberId) is { HasDialled: true };

    Version? IPeerTransport.VersionOf(ulong memberId) => Find(memberId)?.ServerVersion;

    bool IPeerTransport.ConfirmsRenewals(ulong memberId) => Find(memberId) is { ConfirmsRenewals: true };

    // Nothing reaches a leader that was removed. Only a bound proposal can then go to its successor. A new leader's first message makes it a remote.
    bool IPeerTransport.TakesBoundProposals(ulong memberId) => Find(memberId)?.TakesBoundProposals ?? FindRemote(memberId) is null;

    ClockOffset? IPeerTransport.ClockOf(ulong memberId) => Find(memberId)?.Clock;

    void IPeerTransport.Redirect(ulong memberId, string url)
    {
        if (UsableUrls([url]) is [var usable])
            Find(memberId)?.Urls.Redirect(usable);
    }

    /// <inheritdoc/>
    public void Stop()
    {
        Task[] stopping;
        lock (_lock)
        {
            if (_stopped)
                return;
            Volatile.Write(ref _stopped, true);
            _watch?.Dispose();
            foreach (PeerLink link in _links)
                _stopping.Add(EndAsync(link));
            foreach (RemoteLink remote in _remotes)
                _stopping.Add(EndAsync(remote));
            Volatile.Write(ref _links, []);
            Volatile.Write(ref _remotes, []);
            stopping = [.. _stopping];
        }

        Stopped = Task.WhenAll(stopping);
    }

    /// <summary>Completes when the last connection has ended after <see cref="Stop"/>.</summary>
    internal Task Stopped { get; private set; } = Task.CompletedTask;

    /// <summary>Gets the peer with this ID; null if there is none.</summary>
    internal PeerLink? Find(ulong memberId)
    {
        foreach (PeerLink link in Volatile.Read(ref _links))
        {
            if (link.MemberId == memberId)
                return link;
        }

        return null;
    }

    /// <summary>Stores how to reach a member that is not in the configuration applied here.</summary>
    internal void AddRemote(ulong memberId, IReadOnlyList<string> urls)
    {
        lock (_lock)
        {
            if (_stopped || _context is not { } context || memberId == 0 || memberId == context.Local.MemberId)
                return;
            if (Find(memberId) is not null || FindRemote(memberId) is not null || _remotes.Length >= RemotesMax)
                return;
            if (UsableUrls(urls) is { Count: > 0 } usable)
                Volatile.Write(ref _remotes, [.. _remotes, new RemoteLink(context, memberId, usable)]);
        }
    }

    private RemoteLink? FindRemote(ulong memberId)
    {
        foreach (RemoteLink remote in Volatile.Read(ref _remotes))
        {
            if (remote.MemberId == memberId)
                return remote;
        }

        return null;
    }

    /// <summary>Gets the URLs that can be connected to. Invalid URLs of an unknown sender are not an error of this member.</summary>
    private static List<string> UsableUrls(IReadOnlyList<string> urls) =>
        [.. urls.Where(CanDial).Select(static url => url.Trim().TrimEnd('/'))];

    /// <summary>Closes a link in the background, so that a configuration change does not wait for connections.</summary>
    private static Task EndAsync(IAsyncDisposable link) => Task.Run(async () => await link.DisposeAsync());

    private void Watch()
    {
        long now = Options.Clock.GetTimestamp();
        foreach (PeerLink link in Volatile.Read(ref _links))
            link.Watch(now);
    }
}
