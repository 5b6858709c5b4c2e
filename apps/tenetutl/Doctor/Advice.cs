namespace Tenet.Utl.Doctor;

/// <summary>Texts that several checks of <c>doctor</c> share.</summary>
internal static class Advice
{
    public const string ReplaceMember =
        "In a cluster, move the data directory away and start the member with --initial-cluster-state existing: the others replace it. If they are etcd, run 'member remove' and 'member add' before. Restore a single member from a snapshot.";

    public const string Healing =
        "Start the member while the others run: they replace it, and it gets its data from them.";

    public const string SetAside =
        "The member was replaced and got its data from the others. If this happens again, check the disk. Delete the directory when nobody needs it.";

    public const string InvalidRecord = "No version writes this. Replace the member, or restore it from a snapshot.";

    public const string UnknownFile = "a file that members do not use";

    public const string MoveFile = "It can be moved elsewhere.";
}
