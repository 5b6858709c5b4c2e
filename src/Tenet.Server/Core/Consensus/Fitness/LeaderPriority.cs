using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>Says when a follower's priority counts: once that follower has been fit for long enough (docs/spec/sites.md). Elections know nothing of priorities.</summary>
/// <remarks>Belongs to the consensus loop. Every member counts the failures of the others, because one that crashes forgets its own.</remarks>
internal sealed class LeaderPriority(LocalMember member, EngineState state, RaftNode node)
{
    /// <summary>The election timeouts for which a bid must last. Each failure doubles them.</summary>
    private const int WaitTimeouts = 10;

    private const int FailuresMax = 6;

    /// <summary>A leadership that ends sooner is a failure. A leader that an operator has chosen stays for as long.</summary>
    private static readonly TimeSpan Tenure = TimeSpan.FromMinutes(10);

    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly Dictionary<ulong, long> _bidsSince = [];
    private readonly Dictionary<ulong, int> _failures = [];
    private (ulong Id, long Since) _leader;
    private (ulong Id, long At) _asked;
    private ulong _chosenTerm;

    /// <summary>False until this member has heard of a priority.</summary>
    public bool IsInUse { get; private set; } = member.Options.LeaderPriority > 0;

    public void OnTimeoutNow(TimeoutNow message) => _chosenTerm = message.IsChoice ? message.Term + 1 : _chosenTerm;

    public void OnAsked(ulong id, long now) => _asked = (id, now);

    /// <summary>Called when a leader is known.</summary>
    public void OnLeader(ulong id, IReadOnlyList<ulong> voters, long now)
    {
        _bidsSince.Clear();
        if (id == _asked.Id)
            _asked = default;
        if (id == _leader.Id)
            return;
        if (member.Clock.GetElapsedTime(_leader.Since, now) < Tenure)
            CountFailure(_leader.Id);
        else
            _failures.Remove(_leader.Id);
        _leader = (id, now);
        foreach (ulong removed in _failures.Keys.Except(voters).ToArray())
            _failures.Remove(removed);
    }

    /// <summary>An attempt holds writes for an election timeout, so one that has failed is not repeated at once.</summary>
    public void OnTick(long now)
    {
        if (_asked.Id == 0 || now - _asked.At < 2 * _timeout)
            return;
        CountFailure(_asked.Id);
        _bidsSince.Remove(_asked.Id);
        _asked = default;
    }

    /// <summary>Notes the voter's bid, and takes away a priority that does not count yet.</summary>
    public Successor Review(Successor voter, long now)
    {
        IsInUse |= voter.Priority > 0;
        if (voter is { Priority: > 0, Answers: true, ReachesAll: true, LogDelay: <= Successor.StalledDelay / 2 })
            _bidsSince.TryAdd(voter.Id, now);
        else
            _bidsSince.Remove(voter.Id);

        // A higher bid that is almost due saves a second change of the leader.
        return voter.Priority == 0 || IsDue(voter.Id, now + _timeout) ? voter : voter with { Priority = 0 };
    }

    /// <summary>True if this leader should give way to the voter now.</summary>
    public bool Prefers(Successor voter, long now)
    {
        bool isChosen = node.Term == _chosenTerm && member.Clock.GetElapsedTime(state.LeaderSince, now) < Tenure;
        return voter.Priority > member.Options.LeaderPriority && IsDue(voter.Id, now) && _asked.Id == 0 && !isChosen;
    }

    private void CountFailure(ulong id) => _failures[id] = Math.Min(_failures.GetValueOrDefault(id) + 1, FailuresMax);

    private bool IsDue(ulong id, long at) => _bidsSince.TryGetValue(id, out long since) && at - since >= (WaitTimeouts * _timeout) << _failures.GetValueOrDefault(id);
}
