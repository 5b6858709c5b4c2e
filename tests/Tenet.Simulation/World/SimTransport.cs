using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Simulation.Worlds;

/// <summary>One process's end of the network.</summary>
internal sealed class SimTransport(SimProcess process) : IPeerTransport
{
    private static readonly TimeSpan DialInterval = TimeSpan.FromMilliseconds(100);

    private readonly SortedDictionary<ulong, string> _urls = [];
    private readonly SortedDictionary<ulong, string> _remotes = [];
    private readonly Dictionary<int, IReadOnlyList<Server.TermMarker>> _markers = [];
    private bool _stopped;

    public IPeerClient Client { get; } = new SimPeerClient(process);

    /// <summary>The member behind this end, once it has begun.</summary>
    public IPeerService? Local { get; private set; }

    /// <summary>For a planted bug: every peer counts as connected both ways.</summary>
    public bool AssumesConnections { get; set; }

    private SimNetwork Network => process.World.Network;

    /// <summary>What the process answers while its start waits for its peers.</summary>
    public PeerStanding? Announced { get; private set; }

    public IReadOnlyList<string> RemoteUrls => [.. _remotes.Values];

    public void Announce(PeerStanding standing) => Announced = standing;

    public void Start(IPeerService local)
    {
        Local = local;
        Network.Reconnect(process.Machine);
        process.World.After(DialInterval.Ticks, MeetCallers);
    }

    public void Update(ClusterView members)
    {
        _urls.Clear();
        foreach (ClusterMember member in members.Members)
            _urls[member.Id] = member.PeerUrls[0];
        foreach (ulong removed in members.Removed)
            _remotes.Remove(removed);
        process.World.RemovedIds.UnionWith(members.Removed.Select(static id => (ulong)id));
        foreach (SimMember target in _urls.Values.Select(process.World.FindByUrl).OfType<SimMember>())
            Network.OpenStreams(process, target);
    }

    public void AddRemotes(IReadOnlyList<ClusterMember> members)
    {
        foreach (ClusterMember member in members)
            _remotes[member.Id] = member.PeerUrls[0];
    }

    /// <summary>A peer that is not known yet says where it is, as it does in the headers of its streams (docs/spec/consensus.md, part 4).</summary>
    public void Meet(ulong id, string url)
    {
        if (!_urls.ContainsKey(id))
            _remotes[id] = url;
    }

    /// <summary>Compares histories before a message if the sender has new markers. A fork is refused, and dialled again.</summary>
    public bool Admit(SimProcess from)
    {
        IPeerService sender = from.Transport.Local!;
        Server.History history = sender.History;
        bool isKnown = history.Markers.Count > 0 && _markers.GetValueOrDefault(from.Machine.Index) == history.Markers && !Local!.IsFork(sender.MemberId);
        _markers[from.Machine.Index] = history.Markers;
        if (isKnown || Local!.Admit(sender.MemberId, history))
            return true;
        Network.OpenStreams(process, from.Machine);
        return false;
    }

    public void Send(IReadOnlyList<Message> messages)
    {
        if (_stopped)
            return;
        foreach (Message message in messages)
        {
            // With real threads, a call that the receiver forwards can arrive before the sender's turn ends.
            if (message is AppendEntries append && append.Commit > process.Member?.Engine.State.CommittedIndex)
                throw new SimulationFailedException($"{process.Machine.Name} tells a follower of commit {append.Commit} before its own calls can see it");
            Message sent = process.Planted?.Sends(message) ?? message;
            Network.Send(process, Find(sent.To), sent);
        }
    }

    public void Send(OutgoingSnapshot snapshot)
    {
        if (_stopped || Find(snapshot.Message.To) is not { } target)
        {
            snapshot.Dispose();
            return;
        }

        new SnapshotTransfer(process, target, snapshot).Begin();
    }

    public long? ConnectedSince(ulong memberId)
    {
        if (AssumesConnections)
            return 0;
        if (Find(memberId) is not { } target || Network.UpSince(process.Machine, target) is not { } since || Local?.IsFork(memberId) == true)
            return null;
        return process.Machine.Clock.GetTimestamp() - (process.World.Now - since);
    }

    bool IPeerTransport.IsOneWay(ulong memberId) => !AssumesConnections && Find(memberId) is { } target && Network.IsOneWay(process.Machine, target);

    bool IPeerTransport.IsDialledBy(ulong memberId) => Find(memberId) is { Member: not null } target && Network.HasDialled(target, process.Machine) && !Network.IsCut(target, process.Machine);

    bool IPeerTransport.ConfirmsRenewals(ulong memberId) => true;

    bool IPeerTransport.TakesBoundProposals(ulong memberId) => !process.Machine.IsOlder && Find(memberId) is not { IsOlder: true };

    public bool Dials(SimMember machine) => _urls.ContainsValue(machine.PeerUrl);

    public void Stop() => _stopped = true;

    /// <summary>Members that list this machine dial it, whether or not they have anything to send.</summary>
    private void MeetCallers()
    {
        foreach (SimMember other in process.World.Members.Where(other => other != process.Machine && other.IsRunning && !Network.IsCut(other, process.Machine)))
        {
            SimTransport caller = other.Process!.Transport;
            if (caller.Dials(process.Machine) && Network.MayDial(other, process.Machine) && caller.Local!.ClusterId == Local!.ClusterId && !Local.Members.WasRemoved(caller.Local.MemberId))
                Meet(caller.Local.MemberId, other.PeerUrl);
        }
    }

    private SimMember? Find(ulong id)
    {
        if (_urls.TryGetValue(id, out string? url) || _remotes.TryGetValue(id, out url))
            return process.World.FindByUrl(url);
        return null;
    }
}
