using Tenet.Foundation;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>
/// The priority that a follower tells its leader: its own while it would lead well, and otherwise 0. It asks much more of the disk than
/// <see cref="StalledDisk"/> does, so the two never pass leadership back and forth.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class LeaderBid(LocalMember member, EngineState state, IHealing healing, IPeerTransport peers, StalledDisk disk)
{
    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private (ulong Commit, long At) _checked;
    private bool _lags;

    private bool IsSound => healing is { Serves: true, Damage: null, Step.State: HealingState.Healthy };

    /// <summary>Once for each tick.</summary>
    public ulong OnTick(IReadOnlyList<ulong> voters, long now)
    {
        if (member.Options.LeaderPriority == 0)
            return 0;
        if (now - _checked.At >= _timeout)
            (_lags, _checked) = (state.AppliedIndex < _checked.Commit, (state.CommittedIndex, now));
        if (_lags || !IsSound || state.IsLeaving || disk.IsSlow(now))
            return 0;
        return ReachesMajority(voters) ? member.Options.LeaderPriority : 0;
    }

    private bool ReachesMajority(IReadOnlyList<ulong> voters) => voters.Count(id => id == member.MemberId || peers.ConnectedSince(id) is not null) > voters.Count / 2;
}
