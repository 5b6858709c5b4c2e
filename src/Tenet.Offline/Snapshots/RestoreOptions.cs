using Tenet.Archive;
using Tenet.Wal;

namespace Tenet.Offline.Snapshots;

/// <summary>Options of a restore (docs/spec/api.md, 10.3).</summary>
internal sealed record RestoreOptions
{
    /// <summary>The path of the snapshot file.</summary>
    public required string Snapshot { get; init; }

    /// <summary>The member's name in <see cref="InitialCluster"/>.</summary>
    public string Name { get; init; } = "default";

    /// <summary>The data directory to create.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>The directory for the write-ahead log; empty for the one inside the data directory.</summary>
    public string WalDirectory { get; init; } = "";

    /// <summary>The members of the new cluster: <c>name=url</c>, comma-separated.</summary>
    public string InitialCluster { get; init; } = "default=http://localhost:2380";

    /// <summary>A text from which the IDs of members and cluster are computed, together with the URLs.</summary>
    public string InitialClusterToken { get; init; } = "etcd-cluster";

    /// <summary>This member's peer URLs, comma-separated.</summary>
    public string AdvertisePeerUrls { get; init; } = "http://localhost:2380";

    /// <summary>True to accept a file without a checksum or with a wrong one.</summary>
    public bool SkipHashCheck { get; init; }

    /// <summary>The log that continues a member's own database: empty for the one beside it, null to take the file as it is.</summary>
    public string? SourceWalDirectory { get; init; }

    /// <summary>The size of the database's memory mapping in bytes; 0 for the default.</summary>
    public ulong InitialMapBytes { get; init; }

    /// <summary>The size that is reserved for the first log segment. Simulations use a small one.</summary>
    public long SegmentBytes { get; init; } = new WalOptions().SegmentBytes;

    /// <summary>The number that is added to the revision, so that clients never see it decrease. 0 keeps the history, and null lets the restore choose.</summary>
    public ulong? RevisionBump { get; init; }

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The state of an archive that the snapshot has; null if it does not come from one.</summary>
    public TimelineOrigin? Origin { get; init; }

    /// <summary>True for a compact file without alarms. etcd's restore of a snapshot keeps the file as it is.</summary>
    public bool CleansUp { get; init; }
}
