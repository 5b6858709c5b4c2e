using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Members;

namespace Tenet.Server.Features.Repair;

/// <summary>Asks the cluster for leave to heal, through the log. Of two members that ask at once, the one whose entry comes first gets it.</summary>
internal static class LeaveRequest
{
    /// <returns>True if the healing member has leave now.</returns>
    public static async Task<bool> TakeAsync(Leaves leaves, Proposals proposals, ClusterMember healing)
    {
        if (leaves.Holder != 0 && !IsHeld(leaves, healing))
            return false;
        ApplyOutcome outcome = await proposals.SubmitAsync(Leaves.RequestFor(Leaves.PlaceOf(healing)));
        return outcome.Error is null && IsHeld(leaves, healing);
    }

    public static bool IsHeld(Leaves leaves, ClusterMember healing) => leaves.Holder == Leaves.PlaceOf(healing);
}
