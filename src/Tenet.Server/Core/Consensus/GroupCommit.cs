using Tenet.Foundation;
using Tenet.Raft;

namespace Tenet.Server.Consensus;

/// <summary>
/// Lets a leader's proposals wait for a round of replication that they share: one message and one sync on each member. They wait while the round before
/// is under way. If they come faster than a busy machine finishes rounds, they also wait for a pause after it, so that rounds do not take all its CPU time.
/// A proposal that finds the leader idle never waits, and neither does one in a cluster whose network or disks make each round slow.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class GroupCommit(RaftNode node, TimeProvider clock)
{
    /// <summary>So many proposals are worth a round of their own.</summary>
    private const int WaitingMax = 64;

    /// <summary>With pauses, a round is under way for one part in so many of the time.</summary>
    private const int RoundsPerInterval = 3;

    /// <summary>The newest round counts for one part in so many of the usual time.</summary>
    private const int Smoothing = 16;

    /// <summary>The fastest round is forgotten slowly: each round moves it by one part in so many.</summary>
    private const int Forgetting = 8_192;

    /// <summary>If even the fastest round takes longer, rounds overlap: to wait for one would cost more than it saves.</summary>
    private readonly long _slowRound = clock.TimestampsOf(TimeSpan.FromMilliseconds(2.5));

    /// <summary>Nothing waits for a round that is older. That is checked at the next message or tick, so it needs no timer.</summary>
    private readonly long _overdue = clock.TimestampsOf(TimeSpan.FromMilliseconds(12));

    /// <summary>A pause ends this long after the start of the round before it, at the latest.</summary>
    private readonly long _intervalMax = clock.TimestampsOf(TimeSpan.FromMilliseconds(6));

    private readonly ProposalPause _pause = new(clock);

    /// <summary>The round under way: its last entry, or 0 if there is none, and its start. It is not whole if that entry was under way before.</summary>
    private (ulong Index, long StartedAt, bool IsWhole) _round;

    private ulong _lastSeen;
    private long _usualTime;
    private long _fastestTime;

    /// <summary>When waiting proposals are due, as a timestamp.</summary>
    public long WakeAt => _pause.EndsAt;

    /// <summary>True if this number of proposals should wait.</summary>
    public bool Holds(int waiting, long now)
    {
        if (node.Role != RaftRole.Leader)
            _round = default;
        else if (_round.Index != 0 && _round.Index <= node.Commit)
            EndRound(waiting, now);
        if (node.Role != RaftRole.Leader || waiting >= WaitingMax || _fastestTime >= _slowRound)
        {
            _pause.Cancel();
            return false;
        }

        bool holds = _pause.Holds(waiting, now) || (_round.Index != 0 && now - _round.StartedAt < _overdue);

        // Large proposals pass meanwhile.
        if (holds)
            _lastSeen = node.LastIndex;
        return holds;
    }

    /// <summary>Notes that a round has begun, if something was proposed.</summary>
    public void Proposed(long now)
    {
        if (_round.Index == 0 && node.Role == RaftRole.Leader && node.LastIndex > node.Commit)
            _round = (node.LastIndex, now, IsWhole: node.LastIndex != _lastSeen);
        _lastSeen = node.LastIndex;
    }

    private void EndRound(int waiting, long now)
    {
        // One stalled sync must not count for more than a few slow rounds.
        long took = Math.Min(now - _round.StartedAt, _overdue);
        _usualTime += (took - _usualTime) / Smoothing;
        if (_round.IsWhole)
            NoteWholeRound(took, waiting);
        if (waiting > 0)
            _pause.Begin(_round.StartedAt + Math.Min(RoundsPerInterval * _usualTime, _intervalMax), waiting, now);
        _round = default;
    }

    /// <summary>A round that others have waited for may be slow because the machine is busy. Then it is right to wait, so it does not raise the fastest.</summary>
    private void NoteWholeRound(long took, int waiting)
    {
        if (_fastestTime == 0 || took < _fastestTime)
            _fastestTime = Math.Max(took, 1);
        else if (waiting == 0)
            _fastestTime += (took - _fastestTime) / Forgetting;
    }
}
