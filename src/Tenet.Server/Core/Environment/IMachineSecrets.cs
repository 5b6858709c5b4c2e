using Tenet.Archive;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server;

/// <summary>What a machine that <c>tenet init</c> or <c>tenet join</c> has set up keeps outside its data directory.</summary>
internal interface IMachineSecrets
{
    /// <summary>They encrypt the archive, and the secrets in the cluster's record.</summary>
    ArchiveKeys Keys { get; }

    /// <summary>The machine's copy of the record; null if it has none. It is newer than the database's in a new cluster, and after a restore.</summary>
    ClusterRecord? Record { get; }

    /// <summary>
    /// Completes when the copy has been compared with those of the other machines. Until then the record may lack changes: etcd or an older version
    /// may have applied their entries to this member's data.
    /// </summary>
    Task Compared { get; }

    /// <summary>True if a restore or a take-over on this machine has replaced that cluster.</summary>
    bool HasReplaced(ulong cluster);
}
