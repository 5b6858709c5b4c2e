using Tenet.Foundation.Randomness;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Simulation.Features;

namespace Tenet.Simulation.Worlds;

/// <summary>
/// The wires between the machines. Messages go over them as bytes. A direction of a link may be cut; what is on its way then still arrives.
/// Each member dials each peer. Raft's messages flow both ways as soon as one of the two has got through. Questions and snapshots need the sender's own dial.
/// </summary>
internal sealed class SimNetwork
{
    /// <summary>How often a lost message lets its sender believe that the other process has ended.</summary>
    private const double MistakenForGone = 0.05;

    /// <summary>How often the end of a process is not seen by one who has a connection to it.</summary>
    private const double EndNotSeen = 0.2;

    /// <summary>How long a connection for questions is kept without use.</summary>
    private const long IdleTicks = 4 * TimeSpan.TicksPerSecond;

    private readonly World _world;
    private readonly SeededRandom _random;
    private readonly Link[,] _links;

    public SimNetwork(World world, SeededRandom random, int machines)
    {
        _world = world;
        _random = random;
        _links = new Link[machines, machines];
        for (int from = 0; from < machines; from++)
        {
            for (int to = 0; to < machines; to++)
                _links[from, to] = new Link();
        }
    }

    /// <summary>How all links are now.</summary>
    public LinkQuality Quality { get; set; }

    /// <summary>The longest time that a new connection takes now. The shortest is half of it.</summary>
    public TimeSpan HandshakeMax { get; set; }

    /// <summary>The times that a leader has told a follower to take over.</summary>
    public long HandOvers { get; private set; }

    public bool MayDial(SimMember from, SimMember to) => !_links[from.Index, to.Index].IsBlocked;

    /// <summary>True unless a firewall or an unfinished handshake keeps one machine from having its streams to the other.</summary>
    public bool HasDialled(SimMember from, SimMember to) => MayDial(from, to) && _links[from.Index, to.Index].DialledAt <= _world.Now;

    public void BlockDials(SimMember from, SimMember to) => _links[from.Index, to.Index].IsBlocked = from != to;

    public void AllowDials()
    {
        foreach (SimMember from in _world.Members)
        {
            foreach (SimMember to in _world.Members.Where(to => !MayDial(from, to)))
            {
                _links[from.Index, to.Index].IsBlocked = false;
                Dial(from, to);
            }
        }
    }

    /// <summary>All connections of a machine are made anew. That shows only while handshakes take time.</summary>
    public void Reconnect(SimMember machine)
    {
        if (HandshakeMax == TimeSpan.Zero)
            return;
        foreach (SimMember other in _world.Members.Where(other => other != machine))
        {
            Dial(machine, other);
            Dial(other, machine);
        }
    }

    /// <summary>The time until a question or a snapshot arrives, with a handshake unless a connection is still open.</summary>
    public long RequestDelay(SimMember from, SimMember to) => Delay() + (_world.Now < _links[from.Index, to.Index].KeptUntil ? 0 : Handshake());

    /// <summary>A question or a snapshot arrives, unless a firewall stops it.</summary>
    public bool TryConnect(SimMember from, SimMember to)
    {
        _world.Features.Add(FeatureEvent.FailedDials, !MayDial(from, to));
        _links[from.Index, to.Index].KeptUntil = _world.Now + IdleTicks;
        return MayDial(from, to);
    }

    public bool IsCut(SimMember from, SimMember to) => _links[from.Index, to.Index].IsCut;

    public void Cut(SimMember from, SimMember to)
    {
        if (from != to)
            _links[from.Index, to.Index].IsCut = true;
    }

    public void Heal(SimMember from, SimMember to)
    {
        Link link = _links[from.Index, to.Index];
        if (!link.IsCut)
            return;
        link.IsCut = false;
        link.UpSince = _world.Now;
        Dial(from, to);
    }

    /// <summary>Two members exchange their histories, as the headers of a stream's request and response do.</summary>
    public void OpenStreams(SimProcess from, SimMember to) => _world.After(0, () =>
    {
        if (from.IsOver || to == from.Machine || IsCut(from.Machine, to) || IsCut(to, from.Machine) || to.Process is not { IsOver: false } other)
            return;
        if (!HasStreams(from.Machine, to))
            return;
        if (from.Transport.Local is not { } caller || other.Transport.Local is not { } called || caller.ClusterId != called.ClusterId)
            return;
        other.Run(() => called.Admit(caller.MemberId, caller.History));
        from.Run(() => caller.Admit(called.MemberId, called.History));
    });

    /// <summary>Every member dials its peers, whether or not it has anything to send. Those that have removed it say so.</summary>
    public void RefuseRemoved()
    {
        foreach (SimMember from in _world.Members.Where(static machine => machine.IsRunning))
        {
            SimTransport caller = from.Process!.Transport;
            if (_world.Members.Any(to => to != from && caller.Dials(to) && UpSince(from, to) is not null && to.Process!.Transport.Local!.Members.WasRemoved(from.MemberId)))
                from.Process.Run(caller.Local!.ReportRemoved);
        }
    }

    public void HealAll()
    {
        foreach (SimMember from in _world.Members)
        {
            foreach (SimMember to in _world.Members)
                Heal(from, to);
        }
    }

    /// <summary>Since when both directions have worked and the other process has been there, in the world's time; null if they do not.</summary>
    public long? UpSince(SimMember from, SimMember to)
    {
        if (IsCut(from, to) || IsCut(to, from) || to.Process is not { IsOver: false, Member: not null } process)
            return null;

        // Each dial that fails marks the peer as inactive, although its messages arrive.
        if (!MayDial(from, to) || !HasStreams(from, to))
            return null;
        long dialledAt = _links[from.Index, to.Index].DialledAt;
        dialledAt = dialledAt <= _world.Now ? dialledAt : _links[to.Index, from.Index].DialledAt;
        return Math.Max(Math.Max(_links[from.Index, to.Index].UpSince, _links[to.Index, from.Index].UpSince), Math.Max(dialledAt, process.StartedAt));
    }

    /// <summary>Since when two members have been connected, and no message between them was lost, overtaken or late; null if they are not.</summary>
    public long? SoundSince(SimMember one, SimMember other) =>
        UpSince(one, other) is { } since ? Math.Max(since, Math.Max(_links[one.Index, other.Index].TroubledUntil, _links[other.Index, one.Index].TroubledUntil)) : null;

    /// <summary>True if two running members are connected, and only one of them has dialled the other.</summary>
    public bool IsOneWay(SimMember one, SimMember other) => HasDialled(one, other) != HasDialled(other, one) && !IsCut(one, other) && !IsCut(other, one) && other.Member is not null;

    /// <summary>The time that something takes from one machine to the other, without regard to what went before it.</summary>
    public long Delay()
    {
        double share = _random.NextDouble();
        share *= share * share;
        return Quality.DelayMin + (long)(share * (Quality.DelayMax - Quality.DelayMin));
    }

    public bool Chance(double probability) => probability > 0 && _random.Chance(probability);

    public void Send(SimProcess from, SimMember? to, Message message)
    {
        if (to is null || to == from.Machine)
        {
            _world.Trace.Add(_world.Now, TraceKind.Dropped, from.Machine.Name, (long)message.To, (int)message.Type, message);
            return;
        }

        _world.Checker?.Sent(message);
        from.Messages.Sent(message);
        HandOvers += message is TimeoutNow ? 1 : 0;
        byte[] bytes = RaftCodec.ToBytes(message);
        _world.Trace.Add(_world.Now, TraceKind.Sent, from.Machine.Name, bytes.Length, to.Index + 1, message);
        Link link = _links[from.Machine.Index, to.Index];
        if (link.IsCut || to.Process is null || !HasStreams(from.Machine, to))
        {
            ReportUnreachable(from, message.To);
            return;
        }

        if (Chance(Quality.Drop))
        {
            link.Trouble(_world.Now);

            // A broken connection loses its messages. The sender may notice, may not notice, or may wrongly conclude that the peer has exited.
            if (_random.Chance(0.5))
                ReportUnreachable(from, message.To);
            if (_random.Chance(MistakenForGone))
                ReportGone(from, message.To);
            return;
        }

        Deliver(from, to, link, bytes);

        // A real transport sends nothing twice. Raft bears with it, but a plain proposal that comes twice is two proposals.
        if (Chance(Quality.Duplicate) && message is not Proposal { Number: 0 })
            Deliver(from, to, link, bytes);
    }

    /// <summary>
    /// A process has ended on a machine that runs on: connections to it end, and new ones are refused, which those who reach the machine see
    /// (docs/adr/0003).
    /// </summary>
    public void ProcessGone(SimMember machine, ulong memberId)
    {
        foreach (SimMember other in _world.Members)
        {
            bool reaches = !IsCut(machine, other) && !IsCut(other, machine) && HasDialled(other, machine);
            if (other != machine && reaches && other.Process is { IsOver: false, Member: not null } process && !_random.Chance(EndNotSeen))
                ReportGone(process, memberId);
        }
    }

    private bool HasStreams(SimMember one, SimMember other) => HasDialled(one, other) || HasDialled(other, one);

    private long Handshake()
    {
        if (HandshakeMax == TimeSpan.Zero)
            return 0;
        _world.Features.Add(FeatureEvent.SlowHandshakes);
        return (long)(HandshakeMax.Ticks * (1 + _random.NextDouble()) / 2);
    }

    private void Dial(SimMember from, SimMember to)
    {
        void Open()
        {
            if (from.Process is { IsOver: false } process)
                OpenStreams(process, to);
        }

        Link link = _links[from.Index, to.Index];
        (link.DialledAt, link.KeptUntil) = (_world.Now + Handshake(), 0);
        if (link.DialledAt == _world.Now)
            Open();
        else
            _world.At(link.DialledAt, Open);
    }

    private void Deliver(SimProcess from, SimMember to, Link link, byte[] bytes)
    {
        long arrival = _world.Now + Delay();
        bool isOvertaken = Chance(Quality.Reorder);
        if (isOvertaken)
            arrival += (long)(_random.NextDouble() * 20 * (Quality.DelayMax - Quality.DelayMin));
        else
            link.LastArrival = arrival = Math.Max(arrival, link.LastArrival);
        if (isOvertaken || arrival > _world.Now + _world.Plan.Network.Longest)
            link.Trouble(arrival);
        ulong cluster = from.Transport.Local!.ClusterId;
        _world.At(arrival, () => Arrive(from, to, cluster, bytes));
    }

    private void Arrive(SimProcess from, SimMember to, ulong cluster, byte[] bytes)
    {
        if (to.Process is not { IsOver: false } process || process.Transport.Local is not { } local)
            return;
        process.Run(() =>
        {
            // As the real transport does: other clusters are refused here. The member itself checks whom a message is for.
            if (local.ClusterId != cluster)
                return;
            if (!process.Transport.Admit(from))
                return;
            Message message = RaftCodec.ReadMessage(bytes);

            // What counts is the sender, not the message's `from`: a proposal that is passed on keeps the proposer's name.
            if (local.Members.WasRemoved(from.Transport.Local!.MemberId))
            {
                _world.After(Delay(), () =>
                {
                    if (!IsCut(to, from.Machine))
                        from.Run(from.Transport.Local!.ReportRemoved);
                });
                return;
            }

            // A member's own streams are refused by a peer that has removed it, also if it has nothing to send.
            if (message.To != local.MemberId && from.Transport.Local!.Members.WasRemoved(local.MemberId) && _world.Plan.HasDamage)
                local.ReportRemoved();
            process.Transport.Meet(from.Transport.Local!.MemberId, from.Machine.PeerUrl);
            if (to.IsOlder && message is Proposal { Number: not 0 })
                return;
            process.Messages.Received(message);
            string? refusal = local.Receive(process.Planted?.Receives(message) ?? message);
            _world.Trace.Add(_world.Now, refusal is null ? TraceKind.Received : TraceKind.Dropped, to.Name, (long)message.From, (int)message.Type, message);
        });
    }

    private void ReportUnreachable(SimProcess from, ulong id) =>
        _world.After(Delay(), () => from.Run(() => from.Transport.Local!.ReportUnreachable(id)));

    private void ReportGone(SimProcess from, ulong id) =>
        _world.After(Delay(), () => from.Run(() => from.Transport.Local!.ReportGone(id)));

    private sealed class Link
    {
        public bool IsCut { get; set; }

        public bool IsBlocked { get; set; }

        /// <summary>When the handshake of the streams ends.</summary>
        public long DialledAt { get; set; }

        /// <summary>Until when a question finds an open connection.</summary>
        public long KeptUntil { get; set; }

        public long UpSince { get; set; }

        public long LastArrival { get; set; }

        /// <summary>When it last lost a message, or when its last late one arrives.</summary>
        public long TroubledUntil { get; private set; }

        public void Trouble(long until) => TroubledUntil = Math.Max(TroubledUntil, until);
    }
}
