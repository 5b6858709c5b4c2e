using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.Simulation.Archives;

/// <summary>The machine that holds an archive, and what has been done to it. Members reach it through an <see cref="ArchivePort"/>. Several worlds may share it.</summary>
internal sealed class SimArchive(ArchivePlan plan, SeededRandom random)
{
    public const string Place = "/archive";

    private readonly List<(long At, string Name, byte[] Content)> _underWay = [];
    private SimFileSystem _disk = NewDisk();

    public ArchivePlan Plan => plan;

    public SeededRandom Random => random;

    public ArchiveKeys Keys { get; } = plan.IsEncrypted ? KeyFile.Read() : ArchiveKeys.None;

    /// <summary>The store as it is now, without outages.</summary>
    public IArchiveStore Store => new DirectoryStore(_disk, Place);

    public ArchiveObjects Objects => new(Store, Keys);

    /// <summary>The histories of all clusters that have been given this address.</summary>
    public List<ArchiveModel> Models { get; } = [];

    public ArchiveCounts Counts { get; } = new();

    /// <summary>True while outages and hanging uploads may happen.</summary>
    public bool IsFaulty { get; set; }

    /// <summary>The world's time from which no upload hangs or is under way.</summary>
    public long QuietAt { get; set; }

    /// <summary>A member has said that entries are missing, because the archive was away for longer than the log reaches.</summary>
    public bool LacksEntries { get; set; }

    public bool HasLandedLate { get; private set; }

    public bool HasWrongClock { get; set; }

    /// <summary>The objects that were lost or damaged on purpose.</summary>
    public List<string> Harmed { get; } = [];

    /// <summary>Called after it has lost power.</summary>
    public Action LostPower { get; set; } = static () => { };

    /// <summary>True if two clusters with this ID have been given the address.</summary>
    public bool HasRivals(string cluster) => Models.Count(model => model.Cluster == cluster) > 1;

    /// <summary>True if both have written to it.</summary>
    public bool IsContested(string cluster) => Models.Count(model => model.Cluster == cluster && model.HasWritten) > 1;

    public void CutPower()
    {
        _disk = _disk.Crash(random);
        LostPower();
    }

    public byte[] Get(string name)
    {
        using Stream source = Store.Read(name, default);
        using MemoryStream content = new();
        source.CopyTo(content);
        return content.ToArray();
    }

    public void Put(string name, byte[] content) => Store.Write(name, target => target.Write(content), default);

    /// <summary>The store will get an upload that its writer has given up.</summary>
    public void PutLater(long at, string name, byte[] content)
    {
        _underWay.Add((at, name, content));
        QuietAt = Math.Max(QuietAt, at);
    }

    /// <summary>Lands the uploads that are due. Whoever looks at the store calls this first.</summary>
    public void Advance(long now)
    {
        foreach ((_, string name, byte[] content) in _underWay.Where(upload => upload.At <= now).OrderBy(static upload => upload.At))
        {
            Put(name, content);
            HasLandedLate = true;
            Counts.Add(ArchiveEvent.LateUploads);
        }

        _underWay.RemoveAll(upload => upload.At <= now);
    }

    private static SimFileSystem NewDisk()
    {
        SimFileSystem disk = new();
        disk.CreateDirectory(Place);
        disk.MakeDurable();
        return disk;
    }
}
