using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.TestSupport;

/// <summary>Collects what a kill or a power cut before each operation may leave of a disk.</summary>
internal sealed class PowerCutsBeforeEach(SimFileSystem disk, int cutsForEach = 4) : IDiskFaults
{
    private readonly SeededRandom _random = new(11);

    public List<SimFileSystem> Disks { get; } = [];

    public void Before(in DiskEvent operation)
    {
        Disks.Add(disk.Clone());
        for (int cut = 0; cut < cutsForEach; cut++)
            Disks.Add(disk.Crash(_random));
    }
}
