using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>What was done to one machine's data, and has not been seen to be over.</summary>
internal sealed class Injury
{
    /// <summary>The member may have forgotten something, so it may be replaced.</summary>
    public bool ToLog { get; set; }

    /// <summary>A page of its database may fail its checksum.</summary>
    public bool ToDatabase { get; set; }

    /// <summary>Its database has a wrong value that passes the checksum.</summary>
    public bool IsMiswritten { get; set; }

    /// <summary>The ID whose Raft snapshot may be unreadable; 0 for none. With a damaged database it cannot run on its log alone.</summary>
    public ulong ToSnapshotOf { get; set; }

    /// <summary>True once anything was done. Damage may show long after: in an old meta page, for example.</summary>
    public bool WasEverStruck { get; set; }

    /// <summary>The first life of the machine that begins after the damage to its log.</summary>
    public int FirstLifeAfter { get; set; }

    /// <summary>The real disk, while the member sees the directory under its mount point.</summary>
    public SimDisks? Unmounted { get; set; }

    /// <summary>An earlier state of the disk, to which it can be put back, and the ID that it had then.</summary>
    public (SimDisks Disk, ulong Id)? Image { get; set; }

    /// <summary>The ID that was last seen to serve here, and since when.</summary>
    public (ulong Id, long Since) Serving { get; set; }

    public bool IsOpen => ToLog || ToDatabase || IsMiswritten;

    public override string ToString() => $"log {ToLog}, database {ToDatabase}, miswritten {IsMiswritten}";
}
