using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Tenet.Foundation.Files;

/// <summary>The bytes of a volume.</summary>
/// <param name="Size">All of them.</param>
/// <param name="Used">Those of all files.</param>
/// <param name="Free">Those that this process may write.</param>
internal readonly partial record struct VolumeSpace(long Size, long Used, long Free)
{
    /// <summary>The type of ext2, ext3 and ext4.</summary>
    private const nint ExtMagic = 0xEF53;

    private const nint XfsMagic = 0x58465342;

    /// <summary>ext4 keeps so many blocks from root too, and at most a fiftieth of all.</summary>
    private const long ExtOwnBlocks = 4096;

    /// <summary>More than <c>struct statfs</c> has. Its type and block size come first on every architecture.</summary>
    private const int StatfsWords = 32;

    /// <summary>The root of a user namespace is an ordinary user to the disk.</summary>
    private static readonly Lazy<bool> s_isRoot = new(static () => OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess && !HasMappedRoot());

    /// <returns>Null if the file system does not say.</returns>
    public static VolumeSpace? Of(string directory)
    {
        try
        {
            // Some FUSE and network file systems report zero for all sizes.
            DriveInfo volume = new(Path.GetFullPath(directory));
            if (volume.TotalSize is not (> 0 and long size))
                return null;
            (long unused, long available) = (volume.TotalFreeSpace, volume.AvailableFreeSpace);
            return new VolumeSpace(size, size - unused, s_isRoot.Value ? Math.Max(available, FreeForRoot(directory, size, unused)) : available);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>True if the file lies on one of these file systems (Linux).</summary>
    public static unsafe bool IsExtOrXfs(SafeFileHandle file)
    {
        nint* facts = stackalloc nint[StatfsWords];
        return fstatfs(file, facts) == 0 && facts[0] is ExtMagic or XfsMagic;
    }

    /// <summary>ext4 keeps 5 % for root. What other file systems hold back is their own, or belongs to a server's root.</summary>
    private static unsafe long FreeForRoot(string directory, long size, long unused)
    {
        nint* facts = stackalloc nint[StatfsWords];
        if (statfs(directory, facts) != 0 || facts[0] != ExtMagic)
            return 0;
        return unused - Math.Min(size / 50, ExtOwnBlocks * facts[1]);
    }

    private static bool HasMappedRoot()
    {
        try
        {
            return !File.ReadLines("/proc/self/uid_map").Any(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["0", "0", _]);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int statfs(string path, nint* facts);

    [LibraryImport("libc")]
    private static unsafe partial int fstatfs(SafeFileHandle file, nint* facts);
}
