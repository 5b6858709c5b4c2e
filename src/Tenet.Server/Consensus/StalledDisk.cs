using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Gives leadership away if the disk does not answer. Heartbeats do not wait for the disk, so such a leader would stay while nothing that
/// is proposed to it is ever applied. Once a majority has done much better for an election timeout, it transfers leadership to the follower with
/// the longest log, then to the next one. If none takes over, it stops sending, so that the others elect a leader. If their disks are slow too, it
/// stays. A follower whose disk does not answer does not campaign.
/// </summary>
/// <remarks>Belongs to the consensus loop. It only tracks which appends are unanswered, so it needs no timing from the log loop.</remarks>
internal sealed class StalledDisk(LocalMember member, RaftNode node)
{
    /// <summary>The most election timeouts that a candidate adds for the disks of its voters.</summary>
    private const int VoteTimeoutsMax = 10;

    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly Queue<(long At, ulong LastIndex)> _posted = new();
    private readonly LeaderHandOver _handOver = new(member, node, "the disk does not answer; handing over leadership");
    private long _votesDueAt = long.MinValue;
    private long _slowUntil = long.MinValue;
    private long? _othersBetterSince;

    // The newest of the unanswered appends that a majority has stored, and how long that took.
    private (ulong Index, long Took) _othersStored;

    /// <summary>The oldest append has had no answer for longer than an election timeout.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>True if no follower took over: nothing is sent any more.</summary>
    public bool IsMute { get; private set; }

    /// <summary>True if an append that is under way, or has just ended, is not much better than a stall.</summary>
    public bool IsSlow(long now) => now < _slowUntil || (_posted.Count > 0 && LeaderHandOver.BetterFactor * (now - _posted.Peek().At) > _timeout);

    /// <summary>Work was handed to the log loop.</summary>
    public void Posted(StorageAppend append, long now) => _posted.Enqueue((now, append.Entries.Count > 0 ? append.Entries[^1].Index : 0));

    /// <summary>The oldest work is done.</summary>
    public void Stored(long now)
    {
        long took = now - _posted.Dequeue().At;
        if (LeaderHandOver.BetterFactor * took > _timeout)
            _slowUntil = now + _timeout;
        if (node.Role == RaftRole.Candidate)
            _votesDueAt = Math.Max(_votesDueAt, now + Math.Min(2 * took, VoteTimeoutsMax * _timeout));
    }

    /// <summary>
    /// True if this tick does not count towards an election. A candidate asks for votes only when its own is stored, and the voters may need as long
    /// for theirs. If that time counted, no election would end in time on slow disks.
    /// </summary>
    public bool HoldsElectionTimer(long now) => node.Role switch
    {
        RaftRole.Leader => false,
        RaftRole.Candidate => member.Options.FastFailover && (_posted.Count > 0 || now < _votesDueAt),
        _ => IsStalled,
    };

    /// <summary>Once for each tick.</summary>
    public void OnTick(long now)
    {
        if (!member.Options.FastFailover)
            return;
        long waited = _posted.TryPeek(out (long At, ulong LastIndex) oldest) ? now - oldest.At : 0;
        bool stalled = waited > _timeout;
        if (stalled != IsStalled)
            Tell(stalled);
        IsStalled = stalled;
        Compare(waited, now);
        if (stalled && node.Role == RaftRole.Leader)
        {
            if (!IsMute && _handOver.HasRested(now, timeouts: 1) && now - _othersBetterSince >= _timeout)
                HandOver(now);
            return;
        }

        IsMute = false;
        _handOver.Reset();
    }

    private void Compare(long waited, long now)
    {
        if (node.Role != RaftRole.Leader)
            (_othersStored, _othersBetterSince) = (default, null);
        else if (LeaderHandOver.BetterFactor * LatencyOfOthers(now) < Math.Max(waited, _timeout))
            _othersBetterSince ??= now;
        else
            _othersBetterSince = null;
    }

    /// <summary>How long a majority without this member needs for an append now; null unless it has stored one that this member has not.</summary>
    private long? LatencyOfOthers(long now)
    {
        ulong stored = IsStalled ? StoredByOthers(node.Status) : node.Commit;
        long? latency = null;
        foreach ((long at, ulong index) in _posted)
        {
            if (index > Math.Max(stored, _othersStored.Index))
                return latency < now - at ? now - at : latency;
            if (index > _othersStored.Index)
                _othersStored = (index, now - at);
            if (index != 0)
                latency = _othersStored.Took;
        }

        return latency;
    }

    /// <summary>A follower that needs a snapshot waits for this member's disk. Under another leader it would catch up, so it counts towards the majority.</summary>
    private ulong StoredByOthers(RaftStatus status)
    {
        PeerStatus[] others = [.. status.Progress.Where(peer => peer.Id != node.Id && !peer.IsLearner)];
        int waiting = others.Count(static peer => peer is { State: ProgressState.Snapshot, RecentActive: true });
        int needed = Math.Max(1, status.ConfState.Voters.Count / 2 + 1 - waiting);
        return others.Select(static peer => peer.Match).OrderDescending().ElementAtOrDefault(needed - 1);
    }

    private void HandOver(long now)
    {
        if (_handOver.TryNext(now, follower => follower.Match >= _othersStored.Index))
            return;
        member.Log.Warn("the disk does not answer and no follower took over; stopped sending to peers", member.IdField);
        IsMute = true;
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
