using Tenet.Archive;
using Tenet.Foundation.Randomness;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>An object of the archive disappears, is cut short, or has a bit flipped: entries or a copy, any one or the last. At times all of them go.</summary>
internal sealed class ObjectLoss(World world, SeededRandom random) : Fault(world, random, FaultKind.ObjectLoss, TimeSpan.FromSeconds(7))
{
    protected override void Strike()
    {
        SimArchive archive = World.Archive!;
        archive.Advance(World.Now);
        ArchiveCatalog catalog = ArchiveCatalog.Read(archive.Objects, World.Model!.Cluster, default);
        IReadOnlyList<ObjectName> names = Random.Chance(0.7) ? catalog.Entries : catalog.Bases;
        if (names.Count == 0)
            return;
        if (Random.Chance(0.03))
        {
            foreach (ObjectName each in catalog.Entries.Concat(catalog.Bases))
                Harm(archive, each.ToString(), isLost: true);
            return;
        }

        Harm(archive, names[Random.Chance(0.3) ? names.Count - 1 : Random.Next(names.Count)].ToString(), Random.Chance(0.5));
    }

    private void Harm(SimArchive archive, string name, bool isLost)
    {
        archive.Harmed.Add(name);
        archive.Counts.Add(isLost ? ArchiveEvent.LostObjects : ArchiveEvent.DamagedObjects);
        Tell(null, $"{name} is {(isLost ? "lost" : "damaged")}");
        byte[] content = archive.Get(name);
        if (isLost || content.Length == 0)
        {
            archive.Store.Delete(name, default);
            return;
        }

        int offset = Random.Next(content.Length);
        content[offset] ^= (byte)(1 << Random.Next(8));
        archive.Put(name, Random.Chance(0.2) ? content[..offset] : content);
    }
}
