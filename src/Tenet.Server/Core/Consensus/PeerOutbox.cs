using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Consensus;

/// <summary>
/// Filters and sends Raft's messages (docs/spec/consensus.md, 3.2). They keep their order. Snapshots are passed to the apply loop, which sends its
/// latest applied state, because an earlier state may not include the receiver as a member yet.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class PeerOutbox(
    LocalMember member, IPeerTransport peers, RaftNode node, MemberStore members, ApplyInbox apply, SnapshotsUnderWay snapshots, MajorityDisks disks, ElectionCauses elections)
{
    private readonly Dictionary<MemberId, long> _heartbeatAt = [];
    private readonly long _heartbeatTimeout = member.Clock.TimestampsOf(2 * member.Options.HeartbeatInterval);
    private ClusterView? _view;
    private HashSet<ulong>? _removed;

    /// <summary>True if nothing is sent, so that another member becomes the leader (see <see cref="LeaderHandOver"/>).</summary>
    public bool IsMute { get; set; }

    /// <summary>Goes with each heartbeat response.</summary>
    public FollowerReport Report { get; set; } = FollowerReport.None;

    /// <summary>The follower that is to hear that an operator has chosen it; otherwise 0.</summary>
    public ulong Chosen { get; set; }

    /// <summary>Forgets when heartbeats were sent, because the leader has changed.</summary>
    public void ForgetHeartbeats() => _heartbeatAt.Clear();

    public void Send(IReadOnlyList<Message> messages, long now)
    {
        if (messages.Count == 0)
            return;
        LookForRemoved();
        List<Message>? kept = null;
        bool needsMarks = false;
        for (int i = 0; i < messages.Count; i++)
        {
            Message message = messages[i];
            needsMarks |= NeedsMark(message);
            if (!IsSuperseded(messages, i) && Goes(message, now))
            {
                kept?.Add(message);
            }
            else if (kept is null)
            {
                kept = new List<Message>(messages.Count);
                for (int j = 0; j < i; j++)
                    kept.Add(messages[j]);
            }
        }

        messages = kept ?? messages;
        if (needsMarks)
            messages = [.. messages.Select(Marked)];
        if (messages.Count > 0)
            peers.Send(messages);
    }

    /// <summary>
    /// Sends responses that waited for the disk. An acknowledgement includes those before it, so only the last one to each leader is sent.
    /// </summary>
    public void SendStored(List<Message> messages, long now)
    {
        for (int last = messages.Count - 1; last > 0; last--)
        {
            if (messages[last] is not AppendResponse { Reject: false, OnlyTerm: false } final)
                continue;
            for (int i = last - 1; i >= 0; i--)
            {
                if (messages[i] is AppendResponse { Reject: false, OnlyTerm: false } earlier
                    && earlier.To == final.To && earlier.Term == final.Term && earlier.Index <= final.Index)
                {
                    messages.RemoveAt(i);
                    last--;
                }
            }
        }

        Send(messages, now);
    }

    /// <summary>An append without entries only carries the commit index, so a later append to the same member makes it redundant.</summary>
    private static bool IsSuperseded(IReadOnlyList<Message> messages, int at)
    {
        if (messages[at] is not AppendEntries { Entries.Count: 0 } append)
            return false;
        for (int i = at + 1; i < messages.Count; i++)
        {
            if (messages[i] is AppendEntries later && later.To == append.To && later.Term == append.Term && later.Index == append.Index && later.Commit >= append.Commit)
                return true;
        }

        return false;
    }

    private bool NeedsMark(Message message) => message switch
    {
        HeartbeatResponse => !Report.IsEmpty,
        Heartbeat => disks.HasNews,
        _ => ElectionCauses.Concerns(message),
    };

    private Message Marked(Message message) => message switch
    {
        HeartbeatResponse response => Report.AddTo(response),
        Heartbeat heartbeat when disks.HasNews => disks.AddTo(heartbeat),
        TimeoutNow order when order.To == Chosen => elections.OnSending(order with { IsChoice = true }),
        _ when ElectionCauses.Concerns(message) => elections.OnSending(message),
        _ => message,
    };

    private bool Goes(Message message, long now)
    {
        if (message is InstallSnapshot install)
        {
            Divert(install);
            return false;
        }

        if (IsMute || (_removed is not null && _removed.Contains(message.To)))
            return false;
        if (message is Heartbeat)
            Observe(new(message.To), now);
        return true;
    }

    private void Divert(InstallSnapshot install)
    {
        bool removed = _removed is not null && _removed.Contains(install.To);
        if (!IsMute && !removed && apply.SnapshotDemands.TryPost(install))
            snapshots.Begin(new(install.To), install.Snapshot.Index);
        else
            node.ReportSnapshot(install.To, delivered: false);
    }

    private void Observe(MemberId to, long now)
    {
        if (_heartbeatAt.TryGetValue(to, out long before) && now - before > _heartbeatTimeout)
        {
            member.Metrics.LateHeartbeats.Increment();
            member.Log.Warn(
                "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
                new LogField("to", to),
                new LogField("heartbeat-interval", member.Options.HeartbeatInterval),
                new LogField("expected-duration", 2 * member.Options.HeartbeatInterval),
                new LogField("exceeded-duration", member.Clock.GetElapsedTime(before + _heartbeatTimeout, now)));
        }

        _heartbeatAt[to] = now;
    }

    private void LookForRemoved()
    {
        ClusterView view = members.Current;
        if (ReferenceEquals(view, _view))
            return;
        _view = view;
        _removed = view.Removed.Count == 0 ? null : [.. view.Removed];
    }
}
