using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>What a leader knows of its followers' fitness: what they report, and how long they take to acknowledge entries.</summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class Followers(int electionTicks, IPeerTransport peers, RaftNode node)
{
    /// <summary>The election timeouts of silence after which a member counts as down, so that a successor need not reach it.</summary>
    private const int DownTimeouts = 3;

    private readonly Dictionary<ulong, Seen> _followers = [];

    /// <summary>Called when the leader or the membership has changed.</summary>
    public void Update(ConfState members)
    {
        ulong[] ids = node.Role == RaftRole.Leader ? [.. members.Voters.Concat(members.Learners).Where(id => id != node.Id)] : [];
        foreach (ulong gone in _followers.Keys.Except(ids).ToArray())
            _followers.Remove(gone);
        foreach (ulong id in ids)
            _followers.TryAdd(id, new Seen(electionTicks));
    }

    public void OnHeartbeatResponse(HeartbeatResponse response)
    {
        if (response.Term == node.Term && _followers.TryGetValue(response.From, out Seen? follower))
            (follower.Report, follower.SilentTicks, follower.HasReported) = (FollowerReport.Of(response), 0, true);
    }

    /// <summary>Once for each tick.</summary>
    /// <param name="isOwnLogSlow">
    /// If so, a follower is judged by its last entry until it stores another. A disk that has finished a little sooner than the leader's is no better.
    /// </param>
    public void OnTick(bool isOwnLogSlow)
    {
        foreach ((ulong id, Seen follower) in _followers)
        {
            follower.SilentTicks++;
            follower.Log.OnTick(node.ReplicationOf(id).Match, node.LastIndex);
            int lag = Math.Max(follower.Log.Lag, isOwnLogSlow ? follower.Log.LastLag : 0);
            follower.LogDelay = follower.LogPeak.OnTick(FitnessMeter.Delay(lag, electionTicks));
        }
    }

    /// <summary>
    /// The index up to which all members seem to have the log. A follower cannot know that, and assumes that a connected member keeps up. If it is wrong
    /// and becomes the leader, that member gets a snapshot.
    /// </summary>
    public ulong CommonIndex(IReadOnlyList<PeerConnection> connections)
    {
        if (connections.Any(static connection => connection.Ways != Dialled.BothWays))
            return 0;
        ulong common = node.Commit;
        foreach (ulong id in _followers.Keys)
            common = Math.Min(common, node.ReplicationOf(id).Match);
        return common;
    }

    /// <summary>The voters, each with the priority that it reports.</summary>
    public IEnumerable<Successor> Voters(ConfState members, IReadOnlyList<PeerConnection> connections) =>
        members.Voters.Where(_followers.ContainsKey).Select(id => Describe(id, _followers[id], connections.FirstOrDefault(connection => connection.Id == id)));

    /// <summary>What a follower's disk can still take. One that is down takes nothing.</summary>
    /// <returns>Null if it has not answered this leader yet.</returns>
    public long? SpareBytesOf(ulong id)
    {
        if (!IsHeard(id))
            return 0;
        return _followers[id] is { HasReported: true, Report: var report } ? report.SpareBytes : null;
    }

    private Successor Describe(ulong id, Seen follower, PeerConnection connection) => new(id)
    {
        Answers = 2 * follower.SilentTicks <= electionTicks,
        TakesEntries = node.ReplicationOf(id).State == ProgressState.Replicate,
        AwaitsSnapshot = node.ReplicationOf(id).State == ProgressState.Snapshot,
        LogDelay = follower.LogDelay,
        Delay = Successor.Notable(Math.Max(follower.LogDelay, follower.Report.Delay)),
        CutOff = [.. follower.Report.Unconnected.Where(IsHeard)],
        Connection = connection,
        ConnectedSince = peers.ConnectedSince(id),
        Priority = follower.Report.Priority,
    };

    private bool IsHeard(ulong id) => _followers.TryGetValue(id, out Seen? follower) && follower.SilentTicks <= DownTimeouts * electionTicks;

    private sealed class Seen(int electionTicks)
    {
        public WorkQueue Log { get; } = new();

        public RecentPeak LogPeak { get; } = new(electionTicks);

        public int LogDelay { get; set; }

        public FollowerReport Report { get; set; } = FollowerReport.None;

        public bool HasReported { get; set; }

        /// <summary>At first it neither answers nor is known to be down.</summary>
        public long SilentTicks { get; set; } = electionTicks;
    }
}
