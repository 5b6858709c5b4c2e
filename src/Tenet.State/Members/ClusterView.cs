namespace Tenet.State.Members;

/// <summary>The membership at one moment. Immutable.</summary>
/// <param name="Members">The members, ordered by ID.</param>
/// <param name="Removed">The IDs of removed members, ascending. They cannot be used again.</param>
/// <param name="ClusterVersion">The cluster version; null until it has been decided.</param>
/// <param name="Downgrade">The current downgrade, if there is one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterView(
    IReadOnlyList<ClusterMember> Members,
    IReadOnlyList<ulong> Removed,
    Version? ClusterVersion,
    DowngradeInfo Downgrade)
{
    /// <summary>The IDs of voting members, ascending.</summary>
    public IReadOnlyList<ulong> Voters => Ids(learners: false);

    /// <summary>The IDs of learners, ascending.</summary>
    public IReadOnlyList<ulong> Learners => Ids(learners: true);

    /// <summary>Gets the member with this ID; null if there is none.</summary>
    public ClusterMember? Find(ulong id)
    {
        foreach (ClusterMember member in Members)
        {
            if (member.Id == id)
                return member;
        }

        return null;
    }

    /// <summary>True if a member with this ID was removed.</summary>
    public bool WasRemoved(ulong id) => Removed.Contains(id);

    private List<ulong> Ids(bool learners)
    {
        List<ulong> ids = new();
        foreach (ClusterMember member in Members)
        {
            if (member.IsLearner == learners)
                ids.Add(member.Id);
        }

        return ids;
    }
}
