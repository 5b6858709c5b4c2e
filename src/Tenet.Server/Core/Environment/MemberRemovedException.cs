namespace Tenet.Server;

/// <summary>The member was removed from its cluster: it stops, and does not start again from this data directory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemberRemovedException : Exception
{
    /// <summary>etcd's message.</summary>
    public const string Line = "the member has been permanently removed from the cluster";

    /// <summary>Creates the exception with etcd's message.</summary>
    public MemberRemovedException()
        : base(Line)
    {
    }
}
