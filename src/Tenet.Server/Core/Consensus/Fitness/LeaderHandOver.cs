using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>Decides when a running leader hands over by itself (docs/spec/fitness.md).</summary>
/// <remarks>
/// A leader whose calls are blocked takes the best successor that does much better. Any other hand-over is optional, and must cost no member its
/// service. No hand-over begins unless a majority could store the votes: the cluster would lose its leader, and with it reads and renewals.
/// Belongs to the consensus loop.
/// </remarks>
internal sealed class LeaderHandOver(LocalMember member, RaftNode node, FitnessMeter own, LeaderPriority priority)
{
    /// <summary>The election timeouts after which followers that did not take over are asked again. Each attempt holds writes for one.</summary>
    private const int RetryTimeouts = 10;

    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly HashSet<ulong> _tried = [];
    private long _triedAt;

    /// <summary>True if the log is stalled and no follower took over. Nothing is sent then, so that the others elect a leader.</summary>
    public bool IsMute { get; private set; }

    /// <summary>Once for each tick.</summary>
    /// <param name="successors">The best first.</param>
    /// <param name="disk">What this member's disk means for the cluster.</param>
    /// <param name="now">The timestamp.</param>
    public void OnTick(IReadOnlyList<Successor> successors, DiskStanding disk, long now)
    {
        bool leads = node.Role == RaftRole.Leader;
        IsMute &= leads && own.IsLogStalled;
        if (!leads || now - _triedAt >= RetryTimeouts * _timeout)
            _tried.Clear();
        if (!leads || IsMute || successors.Count == 0 || (_tried.Count > 0 && now - _triedAt < _timeout))
            return;
        if (own.OwnStall() is (Stall stall, int delay))
            Escape(successors, stall, delay, now);
        else if (!node.IsTransferring && HasMajority(successors, Successor.StalledDelay))
            Improve(successors, disk, now);
    }

    private void Escape(IReadOnlyList<Successor> successors, Stall stall, int delay, long now)
    {
        if (!HasMajority(successors, Math.Max(own.LogDelay, Successor.StalledDelay)))
            return;
        Successor[] better = [.. successors.Where(voter => voter.CanTakeOver && IsMuchBetter(voter.Delay, delay))];
        if (TryFirst(better.Where(voter => stall.BlocksCalls || voter.ReachesAll), stall.Reason, LogLevel.Warn, now) || better.Length == 0 || !own.IsLogStalled)
            return;
        member.Log.Warn("the disk does not answer and no follower took over; stopped sending to peers", member.IdField);
        IsMute = true;
    }

    private void Improve(IReadOnlyList<Successor> successors, DiskStanding disk, long now)
    {
        // Without a majority that has space, the alarm protects this member. A successor of etcd would not tell anybody to raise it.
        if (disk == DiskStanding.FullAlone)
        {
            // The next write may stop this member. A voter whose disk is full too reports the delay of a stall.
            IEnumerable<Successor> withSpace = successors.Where(static voter => voter is { CanTakeOver: true, Delay: < Successor.StalledDelay, ReachesAll: true });
            TryFirst(withSpace, DiskFitness.FullReason, LogLevel.Warn, now);
        }
        else if (successors.Any(static voter => IsFit(voter) && voter.Connection.IsLockedOut))
        {
            // A follower that is locked out can lead: all members can dial it.
            IEnumerable<Successor> reachable = successors.Where(static voter => IsFit(voter) && (voter.ReachesAll || voter is { CutOff: [], Connection.IsLockedOut: true }));
            TryFirst(reachable, "a follower cannot connect to this member, so its clients cannot renew leases", LogLevel.Warn, now);
        }
        else if (IsFit(successors[0]) && priority.Prefers(successors[0], now) && TryFirst([successors[0]], "a follower has a higher priority", LogLevel.Info, now))
        {
            priority.OnAsked(successors[0].Id, now);
        }
    }

    private static bool IsFit(Successor voter) => voter is { CanTakeOver: true, Delay: 0 };

    private static bool IsMuchBetter(int delay, int than) => Successor.BetterFactor * delay <= than;

    /// <summary>A follower that needs a snapshot waits for this member's disk. Under another leader it would catch up, so it counts.</summary>
    private bool HasMajority(IReadOnlyList<Successor> successors, int stalledDelay)
    {
        int storing = successors.Count(voter => voter.Answers && (voter.AwaitsSnapshot || IsMuchBetter(voter.LogDelay, stalledDelay)));
        if (IsMuchBetter(own.LogDelay, stalledDelay))
            storing++;
        return 2 * storing > successors.Count + 1;
    }

    /// <returns>False if all of them were tried.</returns>
    private bool TryFirst(IEnumerable<Successor> successors, string reason, LogLevel level, long now)
    {
        if (successors.FirstOrDefault(voter => !_tried.Contains(voter.Id)) is not { Id: var id })
            return false;
        _tried.Add(id);
        _triedAt = now;
        member.Log.Write(level, null, $"{reason}; handing over leadership", [new("current-leader-member-id", member.MemberId), new("transferee-member-id", new MemberId(id))]);
        node.TransferLeader(id);
        return true;
    }
}
