using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Planning;

/// <summary>
/// Says whether the next member may be restarted. A member with a new address can serve as soon as it has dialled its peers, while DNS still gives them its
/// old one. Two such members could not find each other. Once the answer is yes it stays so, because a later fault of a peer is not this member's.
/// </summary>
internal sealed class Reachability(LocalMember member, IPeerTransport peers, MemberStore members)
{
    /// <summary>After this time, a peer that is not connected at all counts as down.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    /// <summary>Longer than DNS caches last. What remains then is a fault of the network, and must not keep a serving member from its clients.</summary>
    private static readonly TimeSpan OneWayMax = TimeSpan.FromMinutes(3);

    private readonly long _startedAt = member.Clock.GetTimestamp();
    private volatile bool _wasReached;

    /// <returns>Null if all living voters and this member have dialled each other.</returns>
    public string? Problem()
    {
        TimeSpan age = member.Clock.GetElapsedTime(_startedAt);
        if (_wasReached || age > OneWayMax)
            return null;
        bool IsAwaited(ulong id) => peers.IsOneWay(id) || (age < SilenceMax && peers.ConnectedSince(id) is null);
        ClusterMember[] awaited = [.. members.Current.Members.Where(other => other.Id != member.MemberId && !other.IsLearner && IsAwaited(other.Id))];
        if (awaited.Length > 0)
            return $"not connected in both directions yet with {PeerSurvey.Names(awaited)}";
        _wasReached = true;
        return null;
    }
}
