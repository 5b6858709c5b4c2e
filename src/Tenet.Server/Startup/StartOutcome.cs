using Tenet.Foundation.Text;
using Tenet.Server.Healing;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Startup;

/// <summary>How a <see cref="MemberStart"/> ends.</summary>
internal abstract record StartOutcome
{
    /// <summary>The member is assembled, and answers its peers. Its loops may run.</summary>
    public sealed record Run(MemberCore Core) : StartOutcome;

    /// <summary>The member heals. Its supervisor should start it again.</summary>
    public sealed record Restart(string Reason, Exception Cause) : StartOutcome;

    /// <summary>No automatic step is safe. The reason says what a person can do.</summary>
    public sealed record Refuse(string Reason, Exception Cause) : StartOutcome;

    /// <summary>The data cannot be used, and no peer is known. The exception names the file and the place.</summary>
    public sealed record Fail(Exception Damage) : StartOutcome;

    /// <summary>An operator has removed the member.</summary>
    public sealed record Removed : StartOutcome;
}

/// <summary>What a member without a log finds when it looks for its place in a cluster.</summary>
internal abstract record Placement
{
    /// <summary>It begins a log, as a founder or as a member that was added.</summary>
    public sealed record NewLog(ClusterStart Start) : Placement;

    /// <summary>A restore has made its log and its database.</summary>
    public sealed record Restored : Placement;

    /// <summary>It cannot tell yet, or it is another member's turn.</summary>
    public sealed record Wait(string Reason) : Placement;

    /// <summary>The cluster lists it as a member that has started before. So its disk is lost, or not mounted.</summary>
    public sealed record HasRun(LossNote Own) : Placement
    {
        /// <summary>etcd's words.</summary>
        public string Problem => $"member {HexId.Text(Own.MemberId)} has already been bootstrapped";

        public static HasRun As(ClusterMember self, PeerMembership cluster, IEnumerable<string> otherUrls)
        {
            IEnumerable<string> listed = cluster.Members.Where(member => member.Id != self.Id).SelectMany(static member => member.PeerUrls);
            return new HasRun(new LossNote(self.Id, cluster.ClusterId, [.. otherUrls.Union(listed)]));
        }
    }
}
