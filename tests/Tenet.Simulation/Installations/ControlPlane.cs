using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Server.Plans;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Installations;

/// <summary>What outlives the members' disks: the plan, the mark and the backups. Members reach it through a <see cref="ControlPort"/>.</summary>
internal sealed class ControlPlane
{
    public const int Machines = 5;
    public const string SnapshotPath = "/snapshot.db";

    public int Size { get; set; }

    /// <summary>Null without authentication.</summary>
    public IReadOnlyList<PlannedUser>? Users { get; set; }

    public RestoreRequest? Restore { get; set; }

    public FoundingMark? Mark { get; set; }

    public IArchiveStore? Archive { get; private set; }

    /// <summary>The file at <see cref="SnapshotPath"/>.</summary>
    public byte[]? Snapshot { get; set; }

    public Outages Outages { get; set; }

    public ClusterPlan Plan => new([.. Enumerable.Range(0, Size).Select(static index => new PlannedMember($"n{index + 1}", SimMember.UrlOf(index)))])
    {
        SurplusUrls = [.. Enumerable.Range(Size, Machines - Size).Select(SimMember.UrlOf)],
        Users = Users,
        Restore = Restore,
    };

    public void UseEmptyArchive()
    {
        SimFileSystem disk = new();
        disk.CreateDirectory(SimArchive.Place);
        Archive = new DirectoryStore(disk, SimArchive.Place);
    }

    /// <summary>True if the archive has a copy of a cluster's database, and its entries up to a revision.</summary>
    public bool HasArchived(string cluster, long revision) =>
        Timelines.Read(new ArchiveObjects(Archive!, ArchiveKeys.None), default).Find(cluster)?.Catalog is { Bases.Count: > 0 } catalog && catalog.End.Revision >= revision;
}

/// <summary>What does not answer.</summary>
[Flags]
internal enum Outages
{
    None = 0,
    Plan = 1,
    Mark = 2,
    Archive = 4,

    /// <summary>A mark is stored, but the call fails.</summary>
    Confirmation = 8,
}
