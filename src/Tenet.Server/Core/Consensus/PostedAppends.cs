using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>Tracks the appends that the log loop has not answered.</summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class PostedAppends(LocalMember member, RaftNode node)
{
    /// <summary>The most election timeouts that a candidate adds for the disks of its voters.</summary>
    private const int VoteTimeoutsMax = 10;

    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly Queue<long> _postedAt = new();
    private long _votesDueAt = long.MinValue;

    public ulong StoredCount { get; private set; }

    public ulong PostedCount => StoredCount + (ulong)_postedAt.Count;

    public void Posted(long now) => _postedAt.Enqueue(now);

    /// <summary>The oldest one is done.</summary>
    public void Stored(long now)
    {
        StoredCount++;
        long took = now - _postedAt.Dequeue();
        if (node.Role == RaftRole.Candidate)
            _votesDueAt = Math.Max(_votesDueAt, now + Math.Min(2 * took, VoteTimeoutsMax * _timeout));
    }

    /// <summary>
    /// True if this tick does not count towards an election. A candidate asks for votes only when its own is stored, and the voters may need as long
    /// for theirs. If that time counted, no election would end in time on slow disks. A follower whose disk does not answer does not campaign.
    /// </summary>
    public bool HoldElectionTimer(long now) => member.Options.FastFailover && node.Role switch
    {
        RaftRole.Leader => false,
        RaftRole.Candidate => _postedAt.Count > 0 || now < _votesDueAt,
        _ => _postedAt.TryPeek(out long oldest) && now - oldest > _timeout,
    };
}
