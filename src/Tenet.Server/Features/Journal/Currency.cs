using Tenet.Foundation;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Journal;

/// <summary>
/// Judges whether the member applies entries about when the cluster commits them. It does not after a start, a partition, a pause of the process or a
/// stall of its disk. The moment of applying then says nothing about when clients saw a write. Not thread-safe.
/// </summary>
internal sealed class Currency
{
    /// <summary>How often <see cref="Check"/> is to be called.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>A follower that catches up gets batches of more entries than this.</summary>
    private const ulong CatchUpEntries = 500;

    private readonly IEngineView _state;
    private readonly long _settleTime;
    private readonly long _pause;
    private long _checkedAt;
    private long _behindAt;
    private ulong _committedAtCheck;
    private ulong _lateUpTo;
    private ulong _appliedIndex;
    private ulong _appliedTerm;

    public Currency(LocalMember member, IEngineView state)
    {
        _state = state;
        SettleTime = 2 * member.Options.ElectionTimeout;
        _settleTime = member.Clock.TimestampsOf(SettleTime);
        _pause = member.Clock.TimestampsOf(2 * CheckInterval);
        _checkedAt = member.Clock.GetTimestamp();
        _behindAt = _checkedAt - _settleTime;
    }

    /// <summary>How long a member may be cut off before it notices, and how long a follower needs to catch up after that.</summary>
    public TimeSpan SettleTime { get; }

    /// <summary>Called after entries have been applied.</summary>
    /// <returns>True if they were committed just now.</returns>
    public bool Applied(ulong term, long now)
    {
        bool isCurrent = IsCurrent(now);
        if (!isCurrent && _state.CommittedIndex > _appliedIndex + CatchUpEntries)
            _behindAt = now;
        (_appliedIndex, _appliedTerm) = (_state.AppliedIndex, term);
        return isCurrent;
    }

    /// <summary>A leader's database has taken the place of the member's.</summary>
    public void Installed(long now) => _behindAt = now;

    /// <summary>Looks for a pause and for lag.</summary>
    public void Check(long now)
    {
        bool lags = _state.AppliedIndex < _committedAtCheck;
        if (lags)
            _lateUpTo = _state.CommittedIndex;
        if (lags || now - _checkedAt > _pause)
            _behindAt = now;
        (_checkedAt, _committedAtCheck) = (now, _state.CommittedIndex);
    }

    /// <summary>True if the member has what the cluster has committed, as far as it can know without asking.</summary>
    public bool IsCurrent(long now)
    {
        // Entries before the first one of this term may be of any age: those in the log at a start, too.
        if (_state.Lead == 0 || _appliedTerm != _state.Term)
            return false;
        if (_state.LeadsAlone)
            return true;

        // After a pause a follower takes old messages of its leader for new ones, and a leader does not know yet that it was replaced.
        if (now - _checkedAt > _pause || now - _behindAt < _settleTime || _appliedIndex < _lateUpTo)
            return false;
        return _state.IsLeader || now - _state.LeaderKnownSince >= _settleTime;
    }
}
