using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.State.Members;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Tests.Cluster;

/// <summary>Carries messages between members of one test, in order, when the test says so.</summary>
internal sealed class TestNetwork(TimeProvider clock)
{
    private readonly SortedDictionary<ulong, Port> _ports = [];
    private readonly Queue<(ulong From, Message Message)> _messages = new();
    private readonly Queue<(ulong From, OutgoingSnapshot Snapshot)> _snapshots = new();
    private readonly List<(ulong From, Message Message)> _unread = [];
    private readonly Dictionary<string, PeerStanding> _announced = [];
    private ulong _frozen;

    /// <summary>Whether what goes from one member to another arrives.</summary>
    public Func<ulong, ulong, bool> Connects { get; set; } = static (_, _) => true;

    /// <summary>Whether one member can open a connection to another. Messages use those of either.</summary>
    public Func<ulong, ulong, bool> Dials { get; set; } = static (_, _) => true;

    /// <summary>What one member's probe learns of another's clock.</summary>
    public Func<ulong, ulong, ClockOffset?> Clocks { get; set; } = static (_, _) => null;

    /// <summary>What a test wants to lose.</summary>
    public Predicate<Message> Loses { get; set; } = static _ => false;

    /// <summary>Snapshots wait for <see cref="DeliverSnapshots"/>.</summary>
    public bool HoldsSnapshots { get; set; }

    /// <summary>Changes the version 2 store of snapshots, to what a leader of etcd would send.</summary>
    public Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? RewritesDocuments { get; set; }

    /// <summary>Gets each piece of a database on its way.</summary>
    public Action<byte[]>? ChangesSnapshots { get; set; }

    /// <summary>What the other members can do for one that heals.</summary>
    public PeerKind Kind { get; set; } = PeerKind.Tenet;

    /// <summary>Peer URLs at which questions find nobody.</summary>
    public HashSet<string> Silent { get; } = [];

    /// <summary>Peer URLs at which questions for standings and hashes are never answered.</summary>
    public HashSet<string> Hanging { get; } = [];

    /// <summary>Whether questions from one peer URL find the member at another.</summary>
    public Func<string, string, bool> Asks { get; set; } = static (_, _) => true;

    /// <summary>Whether a start that waits answers at its URL.</summary>
    public Predicate<string> Answers { get; set; } = static _ => true;

    /// <summary>Calls to a frozen member are carried out, and only their answers are lost.</summary>
    public bool FrozenMemberWorks { get; set; }

    /// <summary>Why a receiver last refused a snapshot.</summary>
    public string? SnapshotRefusal { get; private set; }

    /// <summary>Snapshots that have arrived.</summary>
    public int SnapshotsDelivered { get; private set; }

    /// <summary>How long a member takes to answer with its hash.</summary>
    public TimeSpan HashTime { get; set; }

    public IPeerTransport NewPort(string url) => new Port(this, clock, url);

    /// <summary>The start that waited at this URL has ended.</summary>
    public void Withdraw(string url) => _announced.Remove(url);

    private Task WaitForHashAsync(CancellationToken cancellation) => HashTime == TimeSpan.Zero ? Task.CompletedTask : Task.Delay(HashTime, clock, cancellation);

    /// <summary>The members that list a URL dial it, whichever ID runs there.</summary>
    public void Dial(string url)
    {
        IPeerService called = _ports.Values.First(port => port.Url == url).Local;
        foreach ((ulong id, Port caller) in _ports.Where(port => port.Value.Url != url && port.Value.Local.Members.Members.Any(listed => listed.PeerUrls.Contains(url))))
        {
            if (caller.Local.ClusterId == called.ClusterId && Connects(id, called.MemberId))
                Introduce(id, called);
        }
    }

    /// <summary>The member has gone, or its power has.</summary>
    public void Unplug(ulong member)
    {
        if (_ports.Remove(member, out Port? port))
            port.Stop();
    }

    /// <summary>The member's connections stay open, but it reads no message and answers no call.</summary>
    public void Freeze(ulong member) => _frozen = member;

    /// <summary>The frozen member reads what was sent to it meanwhile.</summary>
    public void Thaw()
    {
        _frozen = 0;
        _unread.ForEach(_messages.Enqueue);
        _unread.Clear();
    }

    /// <summary>Hands over everything that was sent before the call.</summary>
    public bool Deliver()
    {
        int count = _messages.Count;
        for (int i = 0; i < count; i++)
        {
            (ulong from, Message message) = _messages.Dequeue();
            if (Loses(message))
                continue;
            if (message.To == _frozen && !FrozenMemberWorks)
            {
                _unread.Add((from, message));
                continue;
            }

            Port? sender = _ports.GetValueOrDefault(from);
            if (Reach(from, message.To) is not { } receiver)
                sender?.Local.ReportUnreachable(message.To);
            else if (Introduce(from, receiver).Receive(message) == "cannot process message from removed member")
                sender?.Local.ReportRemoved();
        }

        return (!HoldsSnapshots && DeliverSnapshots()) || count > 0;
    }

    public bool DeliverSnapshots()
    {
        int count = _snapshots.Count;
        for (int i = 0; i < count; i++)
        {
            (ulong from, OutgoingSnapshot snapshot) = _snapshots.Dequeue();
            bool delivered = false;
            try
            {
                delivered = Reach(from, snapshot.Message.To) is { } receiver && Copy(snapshot, receiver);
            }
            catch (Exception refusal) when (refusal is RefusalException or Foundation.Files.NoSpaceForCopyException or Foundation.CorruptionException)
            {
                SnapshotRefusal = refusal.Message;
            }
            finally
            {
                snapshot.Dispose();
                if (_ports.TryGetValue(from, out Port? sender))
                    sender.Local.ReportSnapshot(snapshot.Message.To, delivered);
            }
        }

        return count > 0;
    }

    private bool Copy(OutgoingSnapshot snapshot, IPeerService receiver)
    {
        InstallSnapshot message = snapshot.Message;
        if (RewritesDocuments is { } rewrite)
            message = message with { Snapshot = new Snapshot(message.Snapshot.Index, message.Snapshot.Term, message.Snapshot.ConfState, rewrite(message.Snapshot.Data)) };
        using IncomingSnapshot incoming = receiver.Receive(message);
        var buffer = new byte[10_000];
        for (int read = snapshot.Image.Read(buffer); read > 0; read = snapshot.Image.Read(buffer))
        {
            ChangesSnapshots?.Invoke(buffer);
            incoming.Write(buffer.AsSpan(0, read));
        }

        incoming.Complete();
        SnapshotsDelivered++;
        return true;
    }

    /// <summary>Peers say where they are, so one that does not know its cluster yet can answer.</summary>
    private IPeerService Introduce(ulong from, IPeerService receiver)
    {
        if (receiver.Members.Find(from) is null && !receiver.Members.WasRemoved(from))
            _ports[receiver.MemberId].Meet(from);
        return receiver;
    }

    private IPeerService? Reach(ulong from, ulong to) =>
        _ports.TryGetValue(from, out Port? sender) && sender.Knows(to) && _ports.TryGetValue(to, out Port? receiver) && Connects(from, to) && Greet(sender.Local, receiver.Local)
            ? receiver.Local
            : null;

    /// <summary>Exchanges histories, as the headers of a request and its response do.</summary>
    private bool Greet(IPeerService caller, IPeerService called)
    {
        if (Kind != PeerKind.Tenet)
            return true;
        caller.Admit(called.MemberId, called.History);
        return called.Admit(caller.MemberId, caller.History);
    }

    private sealed class Port(TestNetwork network, TimeProvider clock, string url) : IPeerTransport
    {
        private readonly SortedDictionary<ulong, long> _since = [];
        private IPeerService? _local;

        public IPeerService Local => _local!;

        public IPeerClient Client => new Questions(network, url);

        public IReadOnlyList<string> RemoteUrls => [.. _since.Keys.SelectMany(id => network._ports.GetValueOrDefault(id)?.Local.AdvertisedUrls ?? [])];

        public string Url => url;

        public void Announce(PeerStanding standing) => network._announced[url] = standing;

        public bool Knows(ulong member) => _since.ContainsKey(member);

        public void Meet(ulong member) => _since.TryAdd(member, clock.GetTimestamp());

        public void Start(IPeerService local)
        {
            _local = local;
            network._ports[local.MemberId] = this;
            network.Dial(url);
        }

        public void Update(ClusterView members)
        {
            foreach (ulong gone in _since.Keys.Where(members.WasRemoved).ToArray())
                _since.Remove(gone);
            foreach (ClusterMember member in members.Members)
            {
                if (member.Id != Local.MemberId)
                    _since.TryAdd(member.Id, clock.GetTimestamp());

                // Its streams open.
                network.Reach(Local.MemberId, member.Id);
            }
        }

        public void AddRemotes(IReadOnlyList<ClusterMember> members)
        {
            foreach (ClusterMember member in members)
                _since.TryAdd(member.Id, clock.GetTimestamp());
        }

        public void Send(IReadOnlyList<Message> messages)
        {
            foreach (Message message in messages)
                network._messages.Enqueue((Local.MemberId, message));
        }

        public void Send(OutgoingSnapshot snapshot) => network._snapshots.Enqueue((Local.MemberId, snapshot));

        public long? ConnectedSince(ulong memberId) =>
            _since.TryGetValue(memberId, out long since) && network._ports.ContainsKey(memberId) && !Local.IsFork(memberId)
                && network.Connects(Local.MemberId, memberId) && network.Connects(memberId, Local.MemberId)
                ? since
                : null;

        bool IPeerTransport.IsOneWay(ulong memberId) => ConnectedSince(memberId) is not null && network.Dials(memberId, Local.MemberId) != network.Dials(Local.MemberId, memberId);

        bool IPeerTransport.IsDialledBy(ulong memberId) => network.Dials(memberId, Local.MemberId);

        ClockOffset? IPeerTransport.ClockOf(ulong memberId) => network.Clocks(Local.MemberId, memberId);

        bool IPeerTransport.ConfirmsRenewals(ulong memberId) => network.Kind == PeerKind.Tenet;

        bool IPeerTransport.TakesBoundProposals(ulong memberId) => network.Kind == PeerKind.Tenet;

        public void Stop() => network._ports.Remove(Local.MemberId);
    }

    private sealed class Questions(TestNetwork network, string from) : IPeerClient
    {
        public Task<PeerMembership> GetMembersAsync(string url, CancellationToken cancellation) =>
            CallAsync(url, static member => ValueTask.FromResult(new PeerMembership(member.ClusterId, member.Members.Members)), cancellation);

        public Task<PeerVersions> GetVersionsAsync(string url, CancellationToken cancellation) =>
            CallAsync(url, static member => ValueTask.FromResult(new PeerVersions(Version.Parse(member.AnnouncedVersion), member.Members.ClusterVersion)), cancellation);

        public Task<bool> IsDowngradeEnabledAsync(string url, CancellationToken cancellation) =>
            CallAsync(url, member => member.IsDowngradeEnabledAsync(cancellation), cancellation);

        public async Task<PeerHash> GetHashKvAsync(string url, ulong clusterId, long revision, CancellationToken cancellation)
        {
            await HangAsync(url, cancellation);
            await network.WaitForHashAsync(cancellation);
            try
            {
                return At(url).HashKv(revision);
            }
            catch (Foundation.CorruptionException damage)
            {
                throw new PeerRequestException(damage.Message);
            }
        }

        public Task<long> RenewLeaseAsync(string url, long id, CancellationToken cancellation) =>
            CallAsync(url, member => member.RenewLeaseAsync(id, cancellation), cancellation);

        public async Task<LeaseTimeToLiveResponse> GetLeaseAsync(string url, LeaseTimeToLiveRequest request, CancellationToken cancellation) =>
            await CallAsync(url, member => member.GetLeaseAsync(request, cancellation), cancellation) ?? throw EtcdErrors.LeaseNotFound.ToException();

        public Task<IReadOnlyList<ClusterMember>> PromoteAsync(string url, ulong id, string? token, CancellationToken cancellation) =>
            CallAsync(url, member => member.PromoteAsync(id, token, cancellation), cancellation);

        public Task<PeerReplacement> ReplaceAsync(string url, LostMember lost, CancellationToken cancellation) =>
            network.Kind == PeerKind.Etcd ? Task.FromException<PeerReplacement>(new NotSupportedException()) : At(url).ReplaceAsync(lost, cancellation).AsTask();

        public async Task<PeerStanding> GetStandingAsync(string url, HealingPeer? asker, CancellationToken cancellation)
        {
            await HangAsync(url, cancellation);
            return (network.Answers(url) ? network._announced.GetValueOrDefault(url) : null)
                ?? (network.Kind == PeerKind.Tenet ? At(url).Standing(asker) : PeerStanding.Of(new PeerMembership(At(url).ClusterId, At(url).Members.Members), network.Kind));
        }

        public Task RequestDatabaseAsync(string url, ulong memberId, ulong index, CancellationToken cancellation)
        {
            At(url).SendDatabase(memberId, index);
            return Task.CompletedTask;
        }

        public Task<PeerPastResponse> GetPastAsync(string url, PeerPastRequest request, CancellationToken cancellation) => network.Kind == PeerKind.Tenet
            ? CallAsync(url, member => new ValueTask<PeerPastResponse>(member.GetPastAsync(request, cancellation)), cancellation)
            : throw new PeerRequestException($"{url}: status 404");

        private Task HangAsync(string url, CancellationToken cancellation) =>
            network.Hanging.Contains(url) ? new TaskCompletionSource().Task.WaitAsync(cancellation) : Task.CompletedTask;

        private Task<T> CallAsync<T>(string url, Func<IPeerService, ValueTask<T>> call, CancellationToken cancellation)
        {
            IPeerService member = At(url);
            if (member.MemberId != network._frozen)
                return call(member).AsTask();
            if (network.FrozenMemberWorks)
                _ = call(member).AsTask();
            return new TaskCompletionSource<T>().Task.WaitAsync(cancellation);
        }

        private IPeerService At(string url) =>
            network._ports.Values.FirstOrDefault(port => port.Url == url && !network.Silent.Contains(url) && network.Asks(from, url))?.Local
            ?? throw new PeerRequestException($"{url}: nobody is there") { IsUnsent = true };
    }
}
