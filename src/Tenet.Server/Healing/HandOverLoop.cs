using Tenet.Foundation;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>
/// Gives away the leadership of a member that does not serve. Such a member may have to win an election, because it has the longest log, but it can
/// neither renew a lease nor send a database.
/// </summary>
internal sealed class HandOverLoop(LocalMember member, MemberStore members, Leadership leadership) : ITurn
{
    private long _nextAt = member.Clock.GetTimestamp();
    private Task _moving = Task.CompletedTask;
    private int _turn;

    public string Name => "hand-over";

    public long WakeAt => member.Healing.Serves ? long.MaxValue : _nextAt;

    public bool RunTurn()
    {
        long now = member.Clock.GetTimestamp();
        if (now < WakeAt)
            return false;
        _nextAt = now + member.Clock.TimestampsOf(member.Options.ElectionTimeout / 2);
        if (member.State.IsLeader && _moving.IsCompleted && Successors() is { Length: > 0 } successors)
            _moving = leadership.MoveAsync(new MemberId(successors[_turn++ % successors.Length].Id), member.StoppingToken).AsTask();
        return true;
    }

    /// <summary>The connected voters that do not heal themselves.</summary>
    private ClusterMember[] Successors() =>
    [
        .. members.Current.Members.Where(other => other.Id != member.MemberId && !other.IsLearner
            && member.Environment.Peers.ConnectedSince(other.Id) is not null && member.Healing.Peers.All.All(peer => peer.Name != other.Name)),
    ];
}
