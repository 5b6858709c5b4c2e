namespace Tenet.Client;

/// <summary>What a change did to its key.</summary>
public enum KeyChangeKind
{
    /// <summary>The key did not exist before.</summary>
    Created,

    /// <summary>The key was written again.</summary>
    Changed,

    /// <summary>The key was deleted, or its lease ended.</summary>
    Deleted,
}
