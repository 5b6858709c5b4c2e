namespace Tenet.State.Apply;

/// <summary>Selects the size that counts towards the quota.</summary>
public enum QuotaMode
{
    /// <summary>The size of the database file, as in etcd. Only a defragmentation makes it smaller.</summary>
    File,

    /// <summary>The file without its free pages. A compaction makes it smaller, and a member then clears its NOSPACE alarm by itself.</summary>
    InUse,
}
