using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;

namespace Tenet.Simulation.Archives;

/// <summary>The key of an encrypted archive. It is put on a machine before each start, because disks are wiped and exchanged.</summary>
internal static class KeyFile
{
    public const string Path = "/archive.key";

    public static void PutOn(SimFileSystem disk)
    {
        (long capacity, IDiskFaults? faults) = (disk.CapacityBytes, disk.Faults);
        (disk.CapacityBytes, disk.Faults) = (long.MaxValue, null);
        disk.DeleteFile(Path);
        using (IFile file = disk.Open(Path, FileOpenMode.CreateNew, FileAccess.ReadWrite))
            file.Write("000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"u8, 0);
        (disk.CapacityBytes, disk.Faults) = (capacity, faults);
    }

    public static ArchiveKeys Read()
    {
        SimFileSystem disk = new();
        PutOn(disk);
        return ArchiveKeys.Read(disk, Path);
    }
}
