using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Gives leadership away if the disk does not answer. Heartbeats do not wait for the disk, so such a leader would stay while nothing that
/// is proposed to it is ever applied. After an election timeout it transfers leadership to the follower with the longest log, then to the
/// next one. If none takes over, it stops sending, so that the others elect a leader. A follower whose disk does not answer does not
/// campaign.
/// </summary>
/// <remarks>Belongs to the consensus loop. It only tracks which appends are unanswered, so it needs no timing from the log loop.</remarks>
internal sealed class StalledDisk(LocalMember member, RaftNode node)
{
    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly Queue<long> _postedAt = new();
    private readonly HashSet<ulong> _tried = [];
    private long _tryAgainAt = long.MinValue;

    /// <summary>The oldest append has had no answer for longer than an election timeout.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>True if no follower took over: nothing is sent any more.</summary>
    public bool IsMute { get; private set; }

    /// <summary>Work was handed to the log loop.</summary>
    public void Posted(long now) => _postedAt.Enqueue(now);

    /// <summary>The oldest work is done.</summary>
    public void Stored() => _postedAt.Dequeue();

    /// <summary>Once for each tick.</summary>
    public void OnTick(long now)
    {
        bool stalled = member.Options.FastFailover && _postedAt.TryPeek(out long oldest) && now - oldest > _timeout;
        if (stalled != IsStalled)
            Tell(stalled);
        IsStalled = stalled;
        if (stalled && node.Role == RaftRole.Leader)
        {
            if (!IsMute && now >= _tryAgainAt)
                HandOver(now);
            return;
        }

        IsMute = false;
        _tried.Clear();
        _tryAgainAt = long.MinValue;
    }

    private void HandOver(long now)
    {
        RaftStatus status = node.Status;
        if (status.ConfState.Voters.Count <= 1)
            return;
        _tryAgainAt = now + _timeout;
        if (Furthest(status) is { } follower)
        {
            _tried.Add(follower.Id);
            member.Log.Warn(
                "the disk does not answer; handing over leadership",
                new LogField("current-leader-member-id", member.MemberId),
                new LogField("transferee-member-id", new MemberId(follower.Id)));
            node.TransferLeader(follower.Id);
            return;
        }

        member.Log.Warn("the disk does not answer and no follower took over; stopped sending to peers", member.IdField);
        IsMute = true;
    }

    private PeerStatus? Furthest(RaftStatus status)
    {
        PeerStatus? best = null;
        foreach (PeerStatus peer in status.Progress)
        {
            if (peer.Id == node.Id || peer.IsLearner || _tried.Contains(peer.Id))
                continue;
            if (best is null || (peer.RecentActive, peer.Match).CompareTo((best.RecentActive, best.Match)) > 0)
                best = peer;
        }

        return best;
    }

    private void Tell(bool stalled)
    {
        if (stalled)
        {
            member.Log.Warn(
                "the write-ahead log has not been synced for an election timeout",
                member.IdField,
                new LogField("election-timeout", member.Options.ElectionTimeout));
        }
        else
        {
            member.Log.Info("the write-ahead log is synced again", member.IdField);
        }
    }
}
