using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Tenet.Foundation.Files;

/// <summary>
/// System calls that .NET does not offer: an open without a lock, syncs that report their failure, both kinds of locks, preallocation,
/// read-only mappings beyond the end of a file, memory locks, thread priorities, the type and the links of a file, leases.
/// </summary>
internal static unsafe partial class Posix
{
    public const int NoSpaceError = 28;

    private const int NotPermittedError = 1;
    private const int NotFoundError = 2;
    private const int InterruptedError = 4;
    private const int AccessError = 13;
    private const int IsDirectoryError = 21;
    private const int InvalidError = 22;
    private const int WrongDeviceError = 25;
    private const int ReadOnlySystemError = 30;
    private const int OpenReadOnly = 0;
    private const int OpenWriteOnly = 1;
    private const int OpenReadWrite = 2;
    private const int LockShared = 1;
    private const int LockExclusive = 2;
    private const int LockNonBlocking = 4;
    private const int ProtectRead = 1;
    private const int MapShared = 1;

    // macOS.
    private const int FullSync = 51;

    // Linux.
    private const int ProcessPriority = 0;
    private const int DontNeed = 4;
    private const int OfdSetLock = 37;
    private const int SetSignal = 10;
    private const int SetLease = 1024;
    private const int UrgentSignal = 23;
    private const int CurrentDirectory = -100;
    private const int EmptyPath = 0x1000;
    private const uint StatxLinks = 4;
    private const int StatxLinksOffset = 16;
    private const int StatxAttributesOffset = 8;
    private const int StatxKnownAttributesOffset = 56;
    private const ulong MountRootAttribute = 0x2000;
    private const uint StatxType = 1;
    private const uint StatxOwners = 0x18;
    private const int StatxUserOffset = 20;
    private const int StatxGroupOffset = 24;
    private const int StatxBytes = 256;
    private const int StatxModeOffset = 28;
    private const int TypeMask = 0xF000;
    private const int RegularType = 0x8000;
    private const int DirectoryType = 0x4000;
    private const uint WaitBeforeAndWrite = 3;
    private const short ReadLock = 0;
    private const short WriteLock = 1;
    private const short NoLock = 2;

    /// <summary>
    /// Opens a file without a lock. FileStream would always take a shared flock: it fails on a file that a member has locked, and
    /// keeps etcd from opening one that is only read here.
    /// </summary>
    public static SafeFileHandle Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions)
    {
        UnixNumbers numbers = UnixNumbers.Here;
        int flags = access switch { FileAccess.Read => OpenReadOnly, FileAccess.Write => OpenWriteOnly, _ => OpenReadWrite };
        flags |= mode switch
        {
            FileOpenMode.OpenOrCreate => numbers.Create,
            FileOpenMode.CreateNew => numbers.Create | numbers.Exclusive,
            FileOpenMode.Truncate => numbers.Create | numbers.Truncate,
            _ => 0,
        };
        SafeFileHandle file = TryOpen(path, flags, permissions) ?? throw OpenError(Marshal.GetLastPInvokeError(), path);
        if (access == FileAccess.Read && Directory.Exists(path))
        {
            file.Dispose();
            throw OpenError(IsDirectoryError, path);
        }

        return file;
    }

    /// <summary>Makes content and metadata durable. .NET's FlushToDisk cannot serve: on Unix it returns as usual when the call has failed.</summary>
    /// <remarks>A command's output may go to a file system that has no sync, and that is no error.</remarks>
    public static void Sync(SafeFileHandle file, string path) => Sync(file, "fsync", path, isRequired: false);

    public static void SyncData(SafeFileHandle file, string path)
    {
        // Only Linux has a cheaper call that reaches the medium.
        if (!OperatingSystem.IsLinux())
        {
            Sync(file, "fsync", path, isRequired: true);
            return;
        }

        while (fdatasync(file) != 0)
            ThrowUnlessInterrupted("fdatasync", path);
    }

    /// <summary>Waits for the file's running write-back, and starts that of its other dirty pages. This makes nothing durable.</summary>
    /// <returns>False where the system lacks or forbids the call.</returns>
    /// <exception cref="IOException">The disk failed. A later sync does not report that again.</exception>
    public static bool TryWriteBehind(SafeFileHandle file, string path)
    {
        if (!OperatingSystem.IsLinux())
            return false;
        while (sync_file_range(file, 0, 0, WaitBeforeAndWrite) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error == NotPermittedError || error == UnixNumbers.Here.NoSuchCall)
                return false;
            ThrowUnlessInterrupted("sync_file_range", path);
        }

        return true;
    }

    /// <param name="path">The directory.</param>
    /// <param name="isRequired">False to do nothing where this process may not read the directory, or its file system has no such operation.</param>
    public static void SyncDirectory(string path, bool isRequired)
    {
        // Windows has no such operation: its file systems order directory changes themselves.
        if (OperatingSystem.IsWindows())
            return;

        using SafeFileHandle? directory = TryOpen(path, OpenReadOnly, UnixFileMode.None);
        if (directory is not null)
            Sync(directory, "fsync directory", path, isRequired);
        else if (isRequired || Marshal.GetLastPInvokeError() is not (AccessError or NotPermittedError))
            throw Error("open directory", path);
    }

    /// <returns>False where the file system cannot reserve space; the caller then extends by length.</returns>
    public static bool TryPreallocate(SafeFileHandle file, long length, string path)
    {
        if (!OperatingSystem.IsLinux())
            return false;
        if (fallocate(file, 0, 0, length) == 0)
            return true;
        if (Marshal.GetLastPInvokeError() == NoSpaceError)
            throw Error("fallocate", path);
        return false;
    }

    public static void DropCached(SafeFileHandle file, long from)
    {
        if (OperatingSystem.IsLinux())
            _ = posix_fadvise(file, from, 0, DontNeed);
    }

    public static bool TryFlock(SafeFileHandle file, bool exclusive, string path)
    {
        while (flock(file, (exclusive ? LockExclusive : LockShared) | LockNonBlocking) != 0)
        {
            if (IsHeldByAnother())
                return false;
            ThrowUnlessInterrupted("flock", path);
        }

        return true;
    }

    public static bool TryOfdLock(SafeFileHandle file, bool exclusive, string path)
    {
        // etcd takes a flock on other systems.
        if (!OperatingSystem.IsLinux())
            return TryFlock(file, exclusive, path);
        OfdLock request = new() { Type = exclusive ? WriteLock : ReadLock };
        while (fcntl(file, OfdSetLock, &request) != 0)
        {
            if (IsHeldByAnother())
                return false;

            // The kernel does not have these locks; etcd falls back to the same kind.
            if (Marshal.GetLastPInvokeError() == InvalidError)
                return TryFlock(file, exclusive, path);
            ThrowUnlessInterrupted("lock", path);
        }

        return true;
    }

    public static byte* Map(SafeFileHandle file, long capacity, string path)
    {
        void* address = mmap(null, (nuint)capacity, ProtectRead, MapShared, file, 0);
        return (nint)address == -1 ? throw Error("mmap", path) : (byte*)address;
    }

    public static void LockInMemory(byte* address, long length, string path)
    {
        while (mlock(address, (nuint)length) != 0)
            ThrowUnlessInterrupted("mlock", path);
    }

    public static void Unmap(byte* address, long capacity) => _ = munmap(address, (nuint)capacity);

    /// <summary>
    /// Sets the priority of the calling thread, which is how Linux interprets this call. Lowering it is always allowed, so errors are
    /// ignored.
    /// </summary>
    public static void SetNiceness(int niceness) => _ = setpriority(ProcessPriority, 0, niceness);

    /// <summary>True if an open file's link count is 0 (Linux). False also if that cannot be told.</summary>
    public static bool HasNoName(SafeFileHandle file)
    {
        byte* status = stackalloc byte[StatxBytes];
        return statx(file, "", EmptyPath, StatxLinks, status) == 0 && (*(uint*)status & StatxLinks) != 0 && *(uint*)(status + StatxLinksOffset) == 0;
    }

    /// <summary>True if the file is not open a second time, in any process (Linux). Only then does the kernel grant a write lease. False also if that cannot be told.</summary>
    public static bool IsOpenOnlyHere(SafeFileHandle file)
    {
        // An open during the lease sends a signal. The default one would end the process, and SIGURG is ignored.
        if (fcntl(file, SetSignal, UrgentSignal) != 0 || fcntl(file, SetLease, WriteLock) != 0)
            return false;
        _ = fcntl(file, SetLease, NoLock);
        return true;
    }

    /// <summary>True if a file system is mounted at the path; null if the kernel does not say, as Linux before 5.8.</summary>
    public static bool? IsMountRoot(string path)
    {
        byte* status = stackalloc byte[StatxBytes];
        if (statx(CurrentDirectory, path, 0, StatxType, status) != 0 || (*(ulong*)(status + StatxKnownAttributesOffset) & MountRootAttribute) == 0)
            return null;
        return (*(ulong*)(status + StatxAttributesOffset) & MountRootAttribute) != 0;
    }

    /// <returns>Null if it failed. The last error says why.</returns>
    private static SafeFileHandle? TryOpen(string path, int flags, UnixFileMode permissions)
    {
        int descriptor;
        while ((descriptor = open(path, flags | UnixNumbers.Here.CloseOnExec, (nint)permissions, 0, 0, 0, 0, 0, (nint)permissions)) < 0)
        {
            if (Marshal.GetLastPInvokeError() != InterruptedError)
                return null;
        }

        return new SafeFileHandle(descriptor, ownsHandle: true);
    }

    private static void Sync(SafeFileHandle file, string call, string path, bool isRequired)
    {
        if (OperatingSystem.IsMacOS() && TryFullSync(file, call, path))
            return;
        while (fsync(file) != 0 && (isRequired || !IsUnsupported()))
            ThrowUnlessInterrupted(call, path);
    }

    /// <summary>The fsync of macOS leaves the bytes in the disk's cache. This call empties that too.</summary>
    /// <returns>False where the file system lacks it, as a network share does. No other failure may lead to fsync, which would not report it again.</returns>
    private static bool TryFullSync(SafeFileHandle file, string call, string path)
    {
        while (fcntl(file, FullSync) != 0)
        {
            if (IsUnsupported() || Marshal.GetLastPInvokeError() == WrongDeviceError)
                return false;
            ThrowUnlessInterrupted(call, path);
        }

        return true;
    }

    private static bool IsUnsupported()
    {
        int error = Marshal.GetLastPInvokeError();
        return error == InvalidError || error == UnixNumbers.Here.NotSupported || error == UnixNumbers.Here.NoSuchCall;
    }

    private static bool IsHeldByAnother()
    {
        int error = Marshal.GetLastPInvokeError();
        return error == AccessError || error == UnixNumbers.Here.WouldBlock;
    }

    private static Exception OpenError(int error, string path)
    {
        string message = $"open {path}: {Marshal.GetPInvokeErrorMessage(error)}";
        return error switch
        {
            NotFoundError when Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))) => new FileNotFoundException(message, path),
            NotFoundError => new DirectoryNotFoundException(message),
            AccessError or IsDirectoryError or ReadOnlySystemError => new UnauthorizedAccessException(message),
            _ => new IOException(message, error),
        };
    }

    private static void ThrowUnlessInterrupted(string call, string path)
    {
        if (Marshal.GetLastPInvokeError() != InterruptedError)
            throw Error(call, path);
    }

    /// <summary>True if the path leads to a pipe, a socket or a device (Linux). False also if that cannot be told.</summary>
    public static bool IsSpecialFile(string path)
    {
        byte* status = stackalloc byte[StatxBytes];
        return statx(CurrentDirectory, path, 0, StatxType, status) == 0 && (*(ushort*)(status + StatxModeOffset) & TypeMask) is not (RegularType or DirectoryType);
    }

    /// <summary>Gives a file the owner and the group of another (Linux).</summary>
    /// <returns>False if this process may not.</returns>
    public static bool TryCopyOwner(string from, SafeFileHandle to) => OwnerOf(from) is var (user, group) && fchown(to, user, group) == 0;

    /// <summary>The owner and the group of what a path leads to (Linux); null if that cannot be told.</summary>
    public static (uint User, uint Group)? OwnerOf(string path)
    {
        byte* status = stackalloc byte[StatxBytes];
        return statx(CurrentDirectory, path, 0, StatxOwners, status) == 0 ? (*(uint*)(status + StatxUserOffset), *(uint*)(status + StatxGroupOffset)) : null;
    }

    /// <summary>Makes all that was written to the file system of a path durable, also by other programs (Linux).</summary>
    public static void SyncFileSystem(string path)
    {
        using SafeFileHandle file = TryOpen(path, OpenReadOnly, UnixFileMode.None) ?? throw Error("open", path);
        if (syncfs(file) != 0)
            throw Error("syncfs", path);
    }

    private static IOException Error(string call, string path)
    {
        int error = Marshal.GetLastPInvokeError();
        return new IOException($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int sync_file_range(SafeFileHandle file, long offset, long length, uint flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int syncfs(SafeFileHandle file);

    // The C function is variadic, which .NET cannot express. Apple's ARM64 reads such an argument from the stack, where the ninth goes. All others read it
    // as the third. So the mode is passed in both places, and each system ignores the other.
    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags, nint mode, nint fourth, nint fifth, nint sixth, nint seventh, nint eighth, nint modeOnStack);

    [LibraryImport("libc")]
    private static partial int fchown(SafeFileHandle file, uint user, uint group);

    // Unlike stat, it has one layout on every architecture.
    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int directory, string path, int flags, uint mask, byte* status);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(SafeFileHandle file, string path, int flags, uint mask, byte* status);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle file, int command);

    // It is variadic too, so the forms with a third argument are for Linux only.
    [LibraryImport("libc")]
    private static partial int fcntl(SafeFileHandle file, int command, nint argument);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(SafeFileHandle file, int operation);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle file, int command, OfdLock* request);

    [LibraryImport("libc", SetLastError = true)]
    private static partial void* mmap(void* address, nuint length, int protection, int flags, SafeFileHandle file, long offset);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setpriority(int which, uint who, int priority);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int mlock(void* address, nuint length);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int munmap(void* address, nuint length);

    /// <summary>struct flock of 64-bit Linux; all zero but the type means the whole file from its start.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct OfdLock
    {
        public short Type;
        public short Whence;
        public long Start;
        public long Length;
        public int ProcessId;
    }
}
