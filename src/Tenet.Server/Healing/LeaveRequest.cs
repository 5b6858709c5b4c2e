using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>Asks the cluster for leave to heal, through the log. Of two members that ask at once, the one whose entry comes first gets it.</summary>
internal static class LeaveRequest
{
    /// <returns>True if the healing member has leave now.</returns>
    public static async Task<bool> TakeAsync(LocalMember member, MemberRequests requests, ClusterMember healing)
    {
        if (member.Healing.Leaves.Holder != 0 && !IsHeld(member, healing))
            return false;
        ApplyOutcome outcome = await requests.Proposals.SubmitAsync(Leaves.RequestFor(Leaves.PlaceOf(healing)));
        return outcome.Error is null && IsHeld(member, healing);
    }

    public static bool IsHeld(LocalMember member, ClusterMember healing) => member.Healing.Leaves.Holder == Leaves.PlaceOf(healing);
}
