namespace Tenet.Client;

/// <summary>The cluster behind a client's endpoints was restored from a backup, or replaced by another cluster.</summary>
/// <param name="OldClusterId">The ID of the cluster that the client followed.</param>
/// <param name="OldRevision">The highest revision that the client saw there.</param>
/// <param name="NewClusterId">The ID of the cluster that answers now. A restore may keep the ID.</param>
/// <param name="NewRevision">Its revision when the client noticed the change.</param>
public sealed record HistoryChange(ulong OldClusterId, long OldRevision, ulong NewClusterId, long NewRevision)
{
    /// <summary>Describes the change, for logs and exceptions.</summary>
    public override string ToString() => $"the cluster was restored or replaced: {Evidence()}";

    private string Evidence()
    {
        if (NewClusterId != OldClusterId)
            return $"its ID changed from {OldClusterId:x} to {NewClusterId:x}";
        return NewRevision < OldRevision ? $"its revision went back from {OldRevision} to {NewRevision}" : $"its history up to revision {OldRevision} is not the one that this client saw";
    }
}
