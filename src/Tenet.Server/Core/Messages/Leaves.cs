using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Members;

namespace Tenet.Server.Messages;

/// <summary>
/// Who has leave to heal, according to the applied entries (docs/spec/healing.md). The first entry that asks gets it. It ends when that member has
/// published itself again, or after <see cref="Duration"/>. The apply loop writes; any thread reads.
/// </summary>
internal sealed class Leaves(TimeProvider clock)
{
    /// <summary>After this time a member that has not come back counts as down, and the next one needs a majority without both.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(15);

    /// <summary>No alarm has this type. Listing such alarms changes nothing, so etcd and older versions can apply the entry.</summary>
    private const AlarmType Kind = (AlarmType)100;

    private volatile Granted? _granted;

    /// <summary>The place that has leave now; 0 if none has.</summary>
    public ulong Holder => _granted is { } granted && clock.GetElapsedTime(granted.At) < Duration ? granted.Place : 0;

    /// <summary>Leave is for a member's place, which its peer URLs name. So it also covers the member that replaces it.</summary>
    public static ulong PlaceOf(ClusterMember member) => MemberIdentity.MemberId(member.PeerUrls, "leave");

    /// <summary>The entry that asks for leave.</summary>
    public static InternalRaftRequest RequestFor(ulong place) =>
        new() { Alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get, MemberID = place, Alarm = Kind } };

    public static bool IsRequest(AlarmRequest request) => request is { Action: AlarmRequest.Types.AlarmAction.Get, Alarm: Kind };

    public void OnRequested(ulong place)
    {
        if (Holder == 0 || Holder == place)
            _granted = new Granted(place, clock.GetTimestamp());
    }

    public void OnPublished(ulong place)
    {
        if (Holder == place)
            _granted = null;
    }

    private sealed record Granted(ulong Place, long At);
}
