using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// How a leader hands over by itself: only to a follower that does much better, first to the one with the longest log, and to each one once.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class LeaderHandOver(LocalMember member, RaftNode node, string line, LogLevel level = LogLevel.Warn)
{
    /// <summary>What "much better" means. An append may wait for the sync before it and then for its own, so equal disks differ by a factor of two.</summary>
    public const int BetterFactor = 4;

    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly HashSet<ulong> _tried = [];
    private long _triedAt;

    /// <summary>True if no attempt has begun for so many election timeouts. Raft gives an attempt up after one.</summary>
    public bool HasRested(long now, int timeouts) => _tried.Count == 0 || now - _triedAt >= timeouts * _timeout;

    /// <summary>Forgets which followers were tried.</summary>
    public void Reset() => _tried.Clear();

    /// <returns>False if no follower that does better is left.</returns>
    public bool TryNext(long now, Func<PeerStatus, bool> doesBetter)
    {
        PeerStatus? follower = node.Status.Progress
            .Where(peer => peer.Id != node.Id && !peer.IsLearner && !_tried.Contains(peer.Id))
            .Where(doesBetter)
            .MaxBy(static peer => (peer.RecentActive, peer.Match));
        if (follower is null)
            return false;
        _tried.Add(follower.Id);
        _triedAt = now;
        member.Log.Write(level, null, line, [new("current-leader-member-id", member.MemberId), new("transferee-member-id", new MemberId(follower.Id))]);
        node.TransferLeader(follower.Id);
        return true;
    }
}
